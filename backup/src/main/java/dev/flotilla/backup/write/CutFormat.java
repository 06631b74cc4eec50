package dev.flotilla.backup.write;

import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;

/**
 * Converts a cut (a consistent set of log positions, one per group) from the nodes' wire format to
 * the backup storage format. The cut's label is its timestamp by the metadata group's replicated
 * clock, and its {@code clockMillis} is the wall clock of that group's leader.
 */
public final class CutFormat {
  private CutFormat() {}

  public static ArchivedCut toArchivedCut(Cut cut) {
    ArchivedCut.Builder archived =
        ArchivedCut.newBuilder()
            .setMillis(cut.getLabelMillis())
            .setNodeClockMillis(cut.getClockMillis());
    for (CutGroup group : cut.getGroupsList()) {
      CutPosition.Builder position =
          archived
              .addPositionsBuilder()
              .setGroup(group.getGroup())
              .setIndex(group.getIndex())
              .setTerm(group.getTerm());
      if (group.hasStateHash()) {
        position.setStateHash(group.getStateHash());
      }
    }
    return archived.build();
  }
}
