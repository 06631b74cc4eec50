package dev.flotilla.backup.archive;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.client.v1.GroupKind;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Extends a cut with the writes up to a given time. When an operator uses a backup to undo a bulk
 * deletion, this recovers the keys written in the last seconds before the deletion. Only the
 * sharded groups advance. The MVCC groups stay at the cut.
 */
final class RollForward {
  private RollForward() {}

  /**
   * Returns the later restore point or, if that is impossible, {@code cut} with a notice that gives
   * the reason.
   *
   * @param prefix the prefix of the keys whose deletion began at {@code millis}. Clocks differ
   *     slightly, so the result also excludes the deletes of these keys that are timestamped just
   *     before then
   * @param cut the newest cut at or before {@code millis}
   */
  static RestorePoint to(
      long millis, ByteString prefix, RestorePoint cut, Archive archive, Generation generation)
      throws IOException {
    if (millis <= CutTime.of(cut.cut())) {
      return cut;
    }
    try {
      // If the cut's timestamp is ahead of its real time (CutTime), the entries' timestamps cannot
      // be compared with millis.
      if (CutTime.of(cut.cut()) != cut.cut().getMillis()) {
        throw ArchiveException.refused("the cluster's time was ahead of the clocks");
      }
      RestorePoint next = nextCut(cut, archive, generation);
      RecoveryLine line = new RecoveryLine(millis, prefix);
      archive.readLog(
          withRecentSegments(next), startPositions(cut, next), ProgressMeter.silent(), line::add);
      return new RestorePoint(
          cut.generation(),
          cut.backup(),
          line.advance(cut.cut()),
          /* consistent= */ false,
          next.segments(),
          cut.notices());
    } catch (ArchiveException e) {
      return cut.withNotices(
          List.of(
              "The writes after %s are left out: %s."
                  .formatted(Instant.ofEpochMilli(CutTime.of(cut.cut())), e.getMessage())));
    }
  }

  private static RestorePoint nextCut(RestorePoint point, Archive archive, Generation generation)
      throws ArchiveException {
    long cutMillis = point.cut().getMillis();
    List<StoredSegment> log = new ArrayList<>();
    for (StoredSegment segment : generation.logAfter(point.backup())) {
      log.add(segment);
      if (segment.name().lastCutMillis() > cutMillis) {
        for (ArchivedCut cut : SegmentReader.read(archive.store(), segment.name()).getCutsList()) {
          if (cut.getMillis() > cutMillis) {
            return new RestorePoint(
                point.generation(), point.backup(), cut, /* consistent= */ true, log);
          }
        }
      }
    }
    throw ArchiveException.refused("the archived log ends there");
  }

  /** Returns the point without the segments that were written long before the previous cut. */
  private static RestorePoint withRecentSegments(RestorePoint point) {
    long since = point.cut().getMillis() - 2 * RestorableRange.MAX_CUT_DISTANCE_MILLIS;
    List<StoredSegment> recent =
        point.segments().reversed().stream()
            .takeWhile(it -> !it.name().hasCuts() || it.name().lastCutMillis() >= since)
            .toList()
            .reversed();
    return new RestorePoint(
        point.generation(), point.backup(), point.cut(), /* consistent= */ true, recent);
  }

  /**
   * Returns each sharded group's log position at the cut. {@code Archive.readLog} starts reading a
   * group's log after the index in its {@link GroupBackup}, hence the result type.
   */
  private static List<GroupBackup> startPositions(RestorePoint cut, RestorePoint next)
      throws ArchiveException {
    if (!cut.groups().containsAll(next.groups()) || !next.groups().containsAll(cut.groups())) {
      throw ArchiveException.refused("a group was added or removed then");
    }
    return cut.groups().stream()
        .filter(group -> group.getKind() != GroupKind.GROUP_KIND_MVCC)
        .map(group -> cut.position(group.getGroup()).orElseThrow())
        .map(position ->
            GroupBackup.newBuilder()
                .setGroup(position.getGroup())
                .setIndex(position.getIndex())
                .setTerm(position.getTerm())
                .build())
        .toList();
  }
}
