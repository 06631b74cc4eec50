package dev.flotilla.balancer.watch;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the newest events of a group's change feed. A watcher that is slightly behind catches
 * up from the cache without a request to the group.
 */
final class RecentEvents {
  private static final int MAX_BYTES = 8 << 20;

  /** Estimated memory overhead per event. */
  private static final int EVENT_BYTES = 200;

  /** The maximum number of batches, which bounds the cost of the linear search. */
  private static final int MAX_BATCHES = 1_000;

  /** Limit per delivery, because clients limit message sizes. A single batch may exceed it. */
  private static final int MAX_DELIVERY_BYTES = 1 << 20;

  /**
   * The events from one read of the history.
   *
   * @param from the first revision covered
   * @param next the revision after the last one that this batch covers completely
   * @param scope the key range covered
   */
  private record Batch(
      long from,
      long next,
      List<Event> events,
      boolean hasPrevValues,
      KeyInterval scope,
      long bytes) {}

  /** The events that a watcher has missed, and the first revision that it needs after them. */
  record Missed(List<Event> events, long next) {}

  private final Deque<Batch> batches = new ArrayDeque<>();
  private long bytes;
  private final Caches.Share memory;

  RecentEvents(MemoryPool pool, Executor loop) {
    memory = pool.caches().open(Account.EVENT_CACHE, loop, this::trim);
  }

  void add(long from, long next, List<Event> events, boolean hasPrevValues, KeyInterval scope) {
    if (!batches.isEmpty() && batches.getLast().next != from) {
      batches.clear(); // the feed has restarted
      bytes = 0;
    }
    Batch last = batches.peekLast();
    if (last != null && events.isEmpty() && last.scope.equals(scope)) {
      batches.removeLast();
      batches.add(new Batch(last.from, next, last.events, last.hasPrevValues, scope, last.bytes));
      return;
    }
    long size = events.stream().mapToLong(event -> EVENT_BYTES + event.getSerializedSize()).sum();
    batches.add(new Batch(from, next, events, hasPrevValues, scope, size));
    bytes += size;
    trim();
  }

  private void trim() {
    long maxBytes = Math.min(MAX_BYTES, memory.limit());
    while (bytes > maxBytes || batches.size() > MAX_BATCHES) {
      bytes -= batches.remove().bytes;
    }
    memory.setBytes(bytes);
  }

  boolean isEmpty() {
    return batches.isEmpty();
  }

  void close() {
    batches.clear();
    bytes = 0;
    memory.close();
  }

  /** Returns the watcher's next events, or null if the cache lacks its revision or keys. */
  @Nullable Missed missedBy(Watcher watcher) {
    if (batches.isEmpty() || batches.getFirst().from > watcher.next) {
      return null;
    }
    List<Event> missed = new ArrayList<>();
    long missedBytes = 0;
    long next = watcher.next;
    for (Batch batch : batches) {
      if (batch.next <= next) {
        continue;
      }
      List<Event> matching = matchingEvents(watcher, batch.events);
      missedBytes += matching.stream().mapToLong(Event::getSerializedSize).sum();
      if ((watcher.wantsPrevValues && !batch.hasPrevValues)
          || !batch.scope.covers(watcher.interval)
          || (!missed.isEmpty() && missedBytes > MAX_DELIVERY_BYTES)) {
        break;
      }
      missed.addAll(matching);
      next = batch.next;
    }
    return next == watcher.next ? null : new Missed(missed, next);
  }

  /**
   * Returns the watcher's undelivered events. A "moved in" event marks the arrival of migrated
   * slots, and concerns all watchers.
   */
  static List<Event> matchingEvents(Watcher watcher, List<Event> events) {
    return events.stream()
        .filter(event -> event.getKv().getModRevision() >= watcher.next)
        .filter(event -> event.hasMovedIn() || watcher.interval.contains(event.getKv().getKey()))
        .map(event ->
            watcher.wantsPrevValues || !event.hasPrevKv()
                ? event
                : event.toBuilder().clearPrevKv().build())
        .toList();
  }
}
