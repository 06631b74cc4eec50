package dev.flotilla.backup.archive;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The segments of one chain. While segments are merged, or after a merge was interrupted, a round
 * is in two of them; the merged one counts.
 *
 * @param segments in order, without overlap
 * @param replaced segments whose rounds are all in a merged one
 */
public record LogChainListing(List<StoredSegment> segments, List<StoredSegment> replaced) {
  public static final LogChainListing EMPTY = new LogChainListing(List.of(), List.of());

  public static LogChainListing of(List<StoredSegment> listed) {
    List<StoredSegment> sorted = new ArrayList<>(listed);
    sorted.sort(
        Comparator.<StoredSegment>comparingLong(segment -> segment.name().first())
            .thenComparingLong(segment -> -segment.name().last()));
    List<StoredSegment> segments = new ArrayList<>();
    List<StoredSegment> replaced = new ArrayList<>();
    long covered = 0;
    for (StoredSegment segment : sorted) {
      (segment.name().last() > covered ? segments : replaced).add(segment);
      covered = Math.max(covered, segment.name().last());
    }
    return new LogChainListing(List.copyOf(segments), List.copyOf(replaced));
  }

  /** The segments from the one with this round on, up to the first that is missing. */
  public List<StoredSegment> from(long sequence) {
    List<StoredSegment> unbroken = new ArrayList<>();
    long next = sequence;
    for (StoredSegment segment : segments) {
      if (segment.name().first() > next) {
        break;
      }
      if (segment.name().last() >= next) {
        unbroken.add(segment);
        next = segment.name().last() + 1;
      }
    }
    return unbroken;
  }

  /** The first round from {@code sequence} on that no segment has. */
  public long firstAbsent(long sequence) {
    List<StoredSegment> unbroken = from(sequence);
    return unbroken.isEmpty() ? sequence : unbroken.getLast().name().last() + 1;
  }

  public long lastSequence() {
    return segments.isEmpty() ? 0 : segments.getLast().name().last();
  }
}
