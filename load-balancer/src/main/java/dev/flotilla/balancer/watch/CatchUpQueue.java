package dev.flotilla.balancer.watch;

import static java.util.Comparator.comparingLong;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which watchers share a read of old history. A read costs the group a scan of all keys'
 * changes, so the watchers of quiet keys share one. A watcher with many events would hold them up,
 * so it shares only with watchers of the same keys.
 */
final class CatchUpQueue {
  /** The maximum number of concurrent reads. Each holds a page of about 1 MiB. */
  private static final int MAX_READS = 16;

  /**
   * The limits on one read's watchers, whose events are delivered in one task, and on their keys.
   */
  private static final int MAX_WATCHERS = 256;

  private static final int MAX_KEY_BYTES = 64 << 10;

  /** A watcher is busy if one page has a tenth of a short page's events or bytes for it. */
  private static final int BUSY_EVENTS = 20;

  private static final int BUSY_BYTES = 100 << 10;

  /** Watchers that share their reads, of which one at a time is in flight. */
  private static final class Lane {
    final SequencedSet<Watcher> waiting = new LinkedHashSet<>();
    boolean isReading;
    boolean startsAtOldest;
  }

  /** A read in flight, which starts at the position of its first watcher. */
  record Read(Optional<KeyInterval> lane, List<Watcher> watchers, List<KeyInterval> intervals) {}

  /** The lanes in the order of their turns, by the interval of their busy watchers. */
  private final SequencedMap<Optional<KeyInterval>, Lane> lanes = new LinkedHashMap<>();

  private int reads;

  static boolean isBusy(List<Event> events) {
    return events.size() >= BUSY_EVENTS
        || events.stream().mapToLong(Event::getSerializedSize).sum() >= BUSY_BYTES;
  }

  void add(Watcher watcher) {
    lanes.computeIfAbsent(laneOf(watcher), _ -> new Lane()).waiting.add(watcher);
  }

  /** Removes a watcher if it is waiting. This must precede a change of {@link Watcher#isBusy}. */
  void remove(Watcher watcher) {
    Lane lane = lanes.get(laneOf(watcher));
    if (lane != null && lane.waiting.remove(watcher)) {
      dropIfIdle(laneOf(watcher), lane);
    }
  }

  private static Optional<KeyInterval> laneOf(Watcher watcher) {
    return watcher.isBusy ? Optional.of(watcher.interval) : Optional.empty();
  }

  /** Returns the next read, which must be {@linkplain #finish finished}, or null if none is due. */
  @Nullable Read next() {
    for (var entry : lanes.entrySet()) {
      if (reads < MAX_READS && !entry.getValue().isReading) {
        return start(entry.getKey(), entry.getValue());
      }
    }
    return null;
  }

  /**
   * Every other read starts at the oldest position, whose watchers thus overtake and join the
   * others. The remaining reads serve the watchers in turn, so that none waits for that.
   */
  private Read start(Optional<KeyInterval> key, Lane lane) {
    lane.startsAtOldest = !lane.startsAtOldest;
    Watcher first =
        lane.startsAtOldest
            ? Collections.min(lane.waiting, comparingLong(watcher -> watcher.next))
            : lane.waiting.getFirst();
    List<Watcher> watchers = new ArrayList<>();
    SequencedSet<KeyInterval> intervals = new LinkedHashSet<>();
    int keyBytes = 0;
    for (Watcher watcher :
        lane.waiting.stream()
            .filter(each -> each.next >= first.next)
            .sorted(comparingLong(each -> each.next))
            .limit(MAX_WATCHERS)
            .toList()) {
      if (keyBytes < MAX_KEY_BYTES) {
        watchers.add(watcher);
        keyBytes += intervals.add(watcher.interval) ? bytesOf(watcher.interval) : 0;
      }
    }
    reads++;
    lane.isReading = true;
    lanes.putLast(key, lane);
    return new Read(key, watchers, List.copyOf(intervals));
  }

  private static int bytesOf(KeyInterval interval) {
    ByteString end = interval.end();
    return interval.start().size() + (end == null ? 0 : end.size());
  }

  /** Ends a read. Its watchers keep waiting unless they are removed. */
  void finish(Read read) {
    Lane lane = lanes.getOrDefault(read.lane, new Lane());
    reads--;
    lane.isReading = false;
    dropIfIdle(read.lane, lane);
  }

  private void dropIfIdle(Optional<KeyInterval> key, Lane lane) {
    if (lane.waiting.isEmpty() && !lane.isReading) {
      lanes.remove(key);
    }
  }
}
