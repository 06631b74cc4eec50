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
 * The input of a restore: a backup, and the archived log after it up to one position per group.
 *
 * @param cut the position up to which each group's log is replayed, and a timestamp
 * @param consistent whether all positions of {@code cut} were taken at the same instant. False if
 *     the restore instead replays every group up to its last archived entry, in which case the
 *     timestamp is that of the last consistent cut before those entries
 * @param segments the files of the archived log after the backup, in order
 * @param notices warnings for the operator that this point may not be the intended one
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

  RestorePoint withNotices(List<String> more) {
    return new RestorePoint(
        generation,
        backup,
        cut,
        consistent,
        segments,
        Stream.concat(notices.stream(), more.stream()).toList());
  }

  /**
   * Returns the groups that exist at this point, including the metadata group, with their
   * checkpoints. A group that was added after the backup has an empty checkpoint that precedes its
   * first entry.
   */
  public List<GroupBackup> groups() {
    Map<Integer, GroupBackup> backedUp = new HashMap<>();
    backup.getGroupsList().forEach(group -> backedUp.put(group.getGroup(), group));
    List<GroupBackup> groups = new ArrayList<>();
    for (CutPosition position : cut.getPositionsList()) {
      if (backedUp.containsKey(position.getGroup())) {
        groups.add(backedUp.get(position.getGroup()));
      } else if (position.hasAdded()) {
        groups.add(
            GroupBackup.newBuilder()
                .setGroup(position.getGroup())
                .setName(position.getAdded().getName())
                .setKind(position.getAdded().getKind())
                .build());
      }
    }
    return groups;
  }

  /** Returns whether every group in the cut has a checkpoint to start from. */
  boolean hasAllGroups() {
    return groups().size() == cut.getPositionsCount();
  }

  /** Returns the position of a group's last entry, or empty if it does not exist here. */
  public Optional<CutPosition> position(int group) {
    return cut.getPositionsList().stream()
        .filter(position -> position.getGroup() == group)
        .findFirst();
  }

  /** Returns the total progress that {@link Archive#fetchCheckpoint} reports for all groups. */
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

  /**
   * Returns the total progress that {@link Archive#readLog} reports when one call reads all groups:
   * the segments, and each group's log from its checkpoint to the end of the backup.
   */
  public long logBytes() {
    return segments.stream().mapToLong(StoredSegment::size).sum()
        + groups().stream()
            .flatMap(group -> group.getLogList().stream())
            .mapToLong(ObjectReference::getSize)
            .sum();
  }
}
