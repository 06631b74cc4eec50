package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.CutTimes;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.util.ArrayList;
import java.util.List;

/**
 * The time ranges to which a generation can be restored, taking missing and damaged objects into
 * account. The bounds are times of cuts, and valid values of the restore option {@code --to}.
 *
 * @param gaps the gap between each pair of consecutive ranges
 */
record RestoreCoverage(Generation generation, List<RestorableRange> ranges, List<Gap> gaps) {
  record Gap(long afterMillis, long beforeMillis, String reason) {}

  static RestoreCoverage of(ObjectStore store, Generation generation) throws ArchiveException {
    List<RestorableRange> ranges = new CutTimes(store, generation.intact()).ranges();
    CutTimes times = new CutTimes(store, generation);
    List<RestorableRange> lost = new ArrayList<>();
    if (!generation.damage().isEmpty()) {
      lost.addAll(times.ranges());
    }
    for (BackupManifest backup : generation.backups()) {
      if (generation.missingLogSegmentAfter(backup).isPresent()) {
        // The range ends at a cut's timestamp, which may be too high if the nodes' clocks were once
        // ahead. timeOf() converts it to the estimated real time, which the other ranges use.
        long end = times.timeOf(generation.ranges(backup).getLast().toMillis());
        lost.add(new RestorableRange(end, end + 1));
      }
    }
    List<Gap> gaps = new ArrayList<>();
    for (int i = 1; i < ranges.size(); i++) {
      long after = ranges.get(i - 1).toMillis();
      long before = ranges.get(i).fromMillis();
      boolean isLost =
          lost.stream().anyMatch(it -> it.fromMillis() < before && it.toMillis() > after);
      gaps.add(
          new Gap(
              after,
              before,
              isLost ? "objects are missing or damaged" : gapReason(generation, before)));
    }
    return new RestoreCoverage(generation, ranges, gaps);
  }

  private static String gapReason(Generation generation, long beforeMillis) {
    return generation.backups().stream()
        .filter(backup -> CutTime.of(backup.getCut()) == beforeMillis)
        .map(backup ->
            backup.getGapReason().isEmpty() ? "the log was not archived" : backup.getGapReason())
        .findFirst()
        .orElse("no cut was taken");
  }
}
