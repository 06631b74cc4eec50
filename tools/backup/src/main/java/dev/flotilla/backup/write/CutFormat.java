package dev.flotilla.backup.write;

import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;

/**
 * Converts a cut from the nodes' wire format to the backup storage format. The cut's {@code
 * clockMillis} is the wall clock of the metadata group's leader.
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
