package dev.flotilla.backup.archive;

import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.ArchivedFile;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a restore reads: a backup, and the log after it up to one position of each group.
 *
 * @param cut where each group's log ends. At the end of an archive the positions are not of one
 *     instant, and the label is that of the last real cut before them
 * @param consistent whether the positions are a real cut
 * @param segments of the log after the backup, in order
 * @param notices sentences for the operator, about a choice that may not be the one meant
 */
public record RestorePoint(
    String generation,
    BackupManifest backup,
    ArchivedCut cut,
    boolean consistent,
    List<StoredSegment> segments,
    List<String> notices) {

  public RestorePoint(
      String generation,
      BackupManifest backup,
      ArchivedCut cut,
      boolean consistent,
      List<StoredSegment> segments) {
    this(generation, backup, cut, consistent, segments, List.of());
  }

  RestorePoint with(List<String> more) {
    return new RestorePoint(
        generation,
        backup,
        cut,
        consistent,
        segments,
        Stream.concat(notices.stream(), more.stream()).toList());
  }

  /**
   * The groups that exist at this point, {@code meta} included, with their checkpoints. That of a
   * group which was added after the backup is the empty state before its first entry.
   */
  public List<GroupBackup> groups() {
    Map<Integer, GroupBackup> backedUp = new HashMap<>();
    backup.getGroupsList().forEach(group -> backedUp.put(group.getGroup(), group));
    List<GroupBackup> groups = new ArrayList<>();
    for (CutPosition at : cut.getPositionsList()) {
      if (backedUp.containsKey(at.getGroup())) {
        groups.add(backedUp.get(at.getGroup()));
      } else if (at.hasAdded()) {
        groups.add(
            GroupBackup.newBuilder()
                .setGroup(at.getGroup())
                .setName(at.getAdded().getName())
                .setKind(at.getAdded().getKind())
                .build());
      }
    }
    return groups;
  }

  /** Whether every group of the cut has a state to begin with. */
  boolean hasAllGroups() {
    return groups().size() == cut.getPositionsCount();
  }

  /** The last entry of a group at this point; empty when the group does not exist then. */
  public Optional<CutPosition> position(int group) {
    return cut.getPositionsList().stream().filter(at -> at.getGroup() == group).findFirst();
  }

  /** What {@link Archive#fetchCheckpoint} counts for all groups. */
  public long checkpointBytes() {
    return groups().stream().mapToLong(RestorePoint::checkpointBytes).sum();
  }

  public static long checkpointBytes(GroupBackup group) {
    return group.getFilesList().stream()
        .map(ArchivedFile::getPartsList)
        .flatMap(List::stream)
        .mapToLong(ObjectReference::getSize)
        .sum();
  }

  /** What {@link Archive#readLog} counts when it reads all groups at once. */
  public long logBytes() {
    return segments.stream().mapToLong(StoredSegment::size).sum()
        + groups().stream()
            .flatMap(group -> group.getLogList().stream())
            .mapToLong(ObjectReference::getSize)
            .sum();
  }
}
