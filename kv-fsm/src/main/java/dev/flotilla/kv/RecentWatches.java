package dev.flotilla.kv;

import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Tracks the key ranges whose watchers have recently been sent delete events. A client that deletes
 * a whole range first asks this group to list the keys. The group's response includes {@link
 * #watchMessagesPerDelete}, so that the client can slow down enough for the watchers to keep up,
 * whichever balancer or protocol they use. The deletes that a group makes in steps, for a flush or
 * a large transaction, are {@linkplain #recordMessages counted here} and keep the same rate. The
 * data is only a hint, and is neither replicated nor stored.
 */
final class RecentWatches {
  private static final int MAX_WATCHES = 64;

  /** A watch is remembered for long, because a busy watcher requests no new events. */
  private static final long RETENTION_MILLIS = 30_000;

  /** The rate of watch messages that all groups share. */
  private static final int MESSAGES_PER_SECOND = 10_000;

  private static final long BURST_MILLIS = 200;
  private static final long MAX_PAUSE_MILLIS = 5_000;

  /** The messages of this much time fit into a subscriber's buffer. */
  private static final long BUFFERED_MILLIS = 10_000;

  private record Watch(KeyInterval keys, int watchMessagesPerDelete) {}

  /** The time at which each watch last received a delete, oldest first. */
  private final SequencedMap<Watch, Long> lastDeleteMillis = new LinkedHashMap<>();

  private long drainedAtMillis;
  private volatile boolean mayOverflow;

  void recordDeliveredEvents(ReadEvents query, EventPage sent, long nowMillis) {
    // A watch that filters by value type is a balancer's own, for waking commands such as BLPOP,
    // and sends no messages to clients.
    if (query.getOmitTypes() != 0
        || sent.getEventsList().stream().noneMatch(RecentWatches::isDelete)) {
      return;
    }
    KeyInterval keys =
        query.getKey().isEmpty()
            ? KeyInterval.ALL
            : KeyInterval.of(query.getKey(), query.getRangeEnd());
    if (keys.isOneKey()) {
      return;
    }
    // A watch of all changes with their notes feeds Redis's keyspace notifications, which may
    // send both a keyspace and a keyevent message.
    int messages = query.getWithNotes() && !query.getOnlyRemovals() ? 2 : 1;
    lastDeleteMillis.putLast(new Watch(keys, messages), nowMillis);
    if (lastDeleteMillis.size() > MAX_WATCHES) {
      lastDeleteMillis.pollFirstEntry();
    }
  }

  private static boolean isDelete(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  /** Returns the most messages that one watcher receives per delete in the range, or 0. */
  int watchMessagesPerDelete(KeyInterval range, long nowMillis) {
    lastDeleteMillis.values().removeIf(millis -> nowMillis - millis > RETENTION_MILLIS);
    return lastDeleteMillis.keySet().stream()
        .filter(watch -> !watch.keys.intersect(range).isEmpty())
        .mapToInt(Watch::watchMessagesPerDelete)
        .max()
        .orElse(0);
  }

  /** Counts the messages that a step has caused. The group's slots give its share of the rate. */
  synchronized void recordMessages(long messages, int ownedSlots, long nowMillis) {
    long share = (long) MESSAGES_PER_SECOND * Math.max(1, ownedSlots);
    long millis = Math.ceilDiv(1_000 * messages * Slots.COUNT, share);
    drainedAtMillis =
        Math.max(drainedAtMillis, nowMillis - BURST_MILLIS) + Math.min(millis, MAX_PAUSE_MILLIS);
    mayOverflow = drainedAtMillis - nowMillis > BUFFERED_MILLIS;
  }

  /** Returns the time by which a watcher has read all counted messages. */
  synchronized long drainedAtMillis() {
    return drainedAtMillis;
  }

  /** Returns false if {@link #wouldOverflow} certainly does. Any thread may call both. */
  boolean mayOverflow() {
    return mayOverflow;
  }

  /** Returns whether a subscriber's buffer may have no room for the messages of another step. */
  synchronized boolean wouldOverflow(long nowMillis) {
    mayOverflow = drainedAtMillis - nowMillis > BUFFERED_MILLIS;
    return mayOverflow;
  }
}
