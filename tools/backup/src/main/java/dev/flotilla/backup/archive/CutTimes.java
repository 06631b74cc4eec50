package dev.flotilla.backup.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/**
 * Converts between the labels and the {@linkplain CutTime wall-clock times} of the cuts in one
 * generation. A cut's label, {@code getMillis}, is its timestamp by the metadata group's clock,
 * which can be ahead of real time. Labels appear in object names, whereas times are stored inside
 * the log segments, so this class reads as few segments as it can.
 */
public final class CutTimes {
  private final ObjectStore store;
  private final Generation generation;
  private final ToLongFunction<ArchivedCut> timeOfCut;

  /** The segments that contain cuts, sorted by label. */
  private final List<SegmentName> segments;

  private final Map<Long, ArchivedCut> cutByLabel = new HashMap<>();

  public CutTimes(ObjectStore store, Generation generation) {
    this(store, generation, CutTime::of);
  }

  CutTimes(ObjectStore store, Generation generation, ToLongFunction<ArchivedCut> timeOfCut) {
    this.timeOfCut = timeOfCut;
    this.store = store;
    this.generation = generation;
    segments =
        generation.chains().values().stream()
            .flatMap(chain -> chain.segments().stream())
            .map(StoredSegment::name)
            .filter(SegmentName::hasCuts)
            .sorted(Comparator.comparingLong(SegmentName::firstCutMillis))
            .toList();
    generation.backups().forEach(backup -> cache(backup.getCut()));
  }

  private void cache(ArchivedCut cut) {
    cutByLabel.putIfAbsent(cut.getMillis(), cut);
  }

  /** Returns the time of the cut with the given label, or an estimate if its segment is damaged. */
  public long timeOf(long label) throws ArchiveException {
    return timeOfCut.applyAsLong(cut(label));
  }

  private ArchivedCut cut(long label) throws ArchiveException {
    for (SegmentName segment : segments) {
      if (segment.firstCutMillis() <= label
          && label <= segment.lastCutMillis()
          && !cutByLabel.containsKey(label)) {
        try {
          cuts(segment).forEach(this::cache);
        } catch (ArchiveException e) {
          // An unreadable or newer segment is ignored. Code that needs its entries reports it.
          if (!e.isUnreadableObject() && e.reason() != ArchiveException.Reason.VERSION) {
            throw e;
          }
        }
      }
    }
    return cutByLabel.computeIfAbsent(
        label, _ -> ArchivedCut.newBuilder().setMillis(label - clockOffsetAt(label)).build());
  }

  /** Returns how far the label was ahead of the time at the latest backup up to {@code label}. */
  private long clockOffsetAt(long label) {
    return generation.backups().reversed().stream()
        .map(BackupManifest::getCut)
        .filter(cut -> cut.getMillis() <= label)
        .mapToLong(cut -> cut.getMillis() - timeOfCut.applyAsLong(cut))
        .findFirst()
        .orElse(0);
  }

  private List<ArchivedCut> cuts(SegmentName segment) throws ArchiveException {
    return SegmentReader.read(store, segment).getCutsList();
  }

  /**
   * Returns the generation's restorable ranges, converted from labels to times. More than {@code
   * MAX_CUT_DISTANCE_MILLIS} without a cut ends a range.
   */
  public List<RestorableRange> ranges() throws ArchiveException {
    List<RestorableRange> times = new ArrayList<>();
    for (RestorableRange labels : labelRanges()) {
      times.add(toTimes(labels));
    }
    return times;
  }

  private RestorableRange toTimes(RestorableRange labels) throws ArchiveException {
    long from = timeOf(labels.fromMillis());
    return new RestorableRange(from, Math.max(from, timeOf(labels.toMillis())));
  }

  /** Merges ranges that are separated only by a forward jump of the metadata group's clock. */
  private List<RestorableRange> labelRanges() throws ArchiveException {
    List<RestorableRange> joined = new ArrayList<>();
    for (RestorableRange range : generation.ranges()) {
      if (!joined.isEmpty() && isClockJump(joined.getLast().toMillis(), range.fromMillis())) {
        joined.add(new RestorableRange(joined.removeLast().fromMillis(), range.toMillis()));
      } else {
        joined.add(range);
      }
    }
    return joined;
  }

  private boolean isClockJump(long before, long after) throws ArchiveException {
    return (isNear(timeOf(after) - timeOf(before)) || isNearByBackupClock(before, after))
        && after - before > RestorableRange.MAX_CUT_DISTANCE_MILLIS
        && generation.backups().stream()
            .map(generation::ranges)
            .anyMatch(backupRanges -> covers(backupRanges, before) && covers(backupRanges, after));
  }

  private static boolean isNear(long distanceMillis) {
    return distanceMillis >= 0 && distanceMillis <= RestorableRange.MAX_CUT_DISTANCE_MILLIS;
  }

  /**
   * Returns whether two cuts are close together by the clock of the process that archived them
   * ({@code getClockMillis}), which measures the interval even if it is set wrong.
   */
  private boolean isNearByBackupClock(long before, long after) throws ArchiveException {
    long first = cut(before).getClockMillis();
    return first > 0 && isNear(cut(after).getClockMillis() - first);
  }

  /** Returns the size in ms of a clock jump, if any, that skipped the time during archiving. */
  OptionalLong clockJumpOver(long millis) throws ArchiveException {
    List<RestorableRange> labels = generation.ranges();
    for (int i = 1; i < labels.size(); i++) {
      long before = labels.get(i - 1).toMillis();
      long after = labels.get(i).fromMillis();
      if (timeOf(before) < millis
          && millis < timeOf(after)
          && !isNear(timeOf(after) - timeOf(before))) {
        long waited = cut(after).getClockMillis() - cut(before).getClockMillis();
        return OptionalLong.of(timeOf(after) - timeOf(before) - waited);
      }
    }
    return OptionalLong.empty();
  }

  private static boolean covers(List<RestorableRange> ranges, long label) {
    return ranges.stream().anyMatch(range -> range.contains(label));
  }

  /** Returns the label to restore for a time, or empty if the generation does not cover it. */
  OptionalLong labelAt(long millis) throws ArchiveException {
    for (RestorableRange labels : labelRanges().reversed()) {
      RestorableRange times = toTimes(labels);
      if (times.contains(millis)) {
        boolean labelsAreTimes = times.equals(labels) && covers(generation.ranges(), millis);
        return OptionalLong.of(labelsAreTimes ? millis : search(labels, millis));
      }
    }
    return OptionalLong.empty();
  }

  /** Binary-searches a range for the highest label whose time is at most {@code millis}. */
  private long search(RestorableRange labels, long millis) throws ArchiveException {
    List<ArchivedCut> seen = new ArrayList<>();
    generation.backups().forEach(backup -> seen.add(backup.getCut()));
    List<SegmentName> within =
        segments.stream()
            .filter(it -> it.lastCutMillis() >= labels.fromMillis())
            .filter(it -> it.firstCutMillis() <= labels.toMillis())
            .toList();
    for (int low = 0, high = within.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      List<ArchivedCut> cuts = cuts(within.get(middle));
      seen.addAll(cuts);
      if (cuts.stream().anyMatch(cut -> timeOfCut.applyAsLong(cut) <= millis)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return seen.stream()
        .filter(cut -> labels.contains(cut.getMillis()) && timeOfCut.applyAsLong(cut) <= millis)
        .mapToLong(ArchivedCut::getMillis)
        .reduce(labels.fromMillis(), Math::max);
  }
}
