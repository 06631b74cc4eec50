package dev.flotilla.backup.archive;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The stored segments of one chain, a gap-free run of archived log. Segments are numbered
 * consecutively as they are written, and small ones are later merged. A segment thus covers a range
 * of sequence numbers, from its name's {@code first} to its {@code last}. During a merge, or after
 * an interrupted one, two segments may cover the same number; the merged segment takes precedence.
 *
 * @param segments the effective segments, in order and without overlap
 * @param supersededByMerge the segments that a merged segment covers completely
 */
public record LogChainListing(List<StoredSegment> segments, List<StoredSegment> supersededByMerge) {
  public static final LogChainListing EMPTY = new LogChainListing(List.of(), List.of());

  public static LogChainListing of(List<StoredSegment> listed) {
    List<StoredSegment> sorted = new ArrayList<>(listed);
    sorted.sort(
        Comparator.<StoredSegment>comparingLong(segment -> segment.name().first())
            .thenComparingLong(segment -> -segment.name().last()));
    List<StoredSegment> segments = new ArrayList<>();
    List<StoredSegment> supersededByMerge = new ArrayList<>();
    long covered = 0;
    for (StoredSegment segment : sorted) {
      (segment.name().last() > covered ? segments : supersededByMerge).add(segment);
      covered = Math.max(covered, segment.name().last());
    }
    return new LogChainListing(List.copyOf(segments), List.copyOf(supersededByMerge));
  }

  /** Returns the contiguous segments that start with the segment containing {@code sequence}. */
  public List<StoredSegment> contiguousFrom(long sequence) {
    List<StoredSegment> contiguous = new ArrayList<>();
    long next = sequence;
    for (StoredSegment segment : segments) {
      if (segment.name().first() > next) {
        break;
      }
      if (segment.name().last() >= next) {
        contiguous.add(segment);
        next = segment.name().last() + 1;
      }
    }
    return contiguous;
  }

  /** Returns the first sequence number at or after {@code sequence} that no segment covers. */
  public long firstAbsent(long sequence) {
    List<StoredSegment> contiguous = contiguousFrom(sequence);
    return contiguous.isEmpty() ? sequence : contiguous.getLast().name().last() + 1;
  }

  public long lastSequence() {
    return segments.isEmpty() ? 0 : segments.getLast().name().last();
  }
}
