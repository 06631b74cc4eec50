package dev.flotilla.kv;

import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import dev.flotilla.range.KeyInterval;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The key ranges whose watchers have recently been sent deletes. Lists report them, so that a mass
 * deletion can slow down for its watchers, whichever balancer or protocol they use. This is only a
 * hint, which is neither replicated nor stored.
 */
final class RecentWatches {
  private static final int MAX_WATCHES = 64;

  /** A watcher that is working through its buffers asks for no events meanwhile. */
  private static final long RETENTION_MILLIS = 30_000;

  private record Watch(KeyInterval keys, int messagesPerDelete) {}

  /** When each watch last got a delete, the oldest first. */
  private final SequencedMap<Watch, Long> lastMillis = new LinkedHashMap<>();

  void record(ReadEvents query, EventPage sent, long nowMillis) {
    // A watch of certain types only wakes blocked Redis commands, and sends no messages.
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
    // Notes serve Redis's notifications, which send a keyspace and a keyevent message.
    lastMillis.putLast(new Watch(keys, query.getWithNotes() ? 2 : 1), nowMillis);
    if (lastMillis.size() > MAX_WATCHES) {
      lastMillis.pollFirstEntry();
    }
  }

  private static boolean isDelete(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  /** The most messages that one watcher gets for a delete in this range; 0 without watchers. */
  int messagesPerDelete(KeyInterval range, long nowMillis) {
    lastMillis.values().removeIf(millis -> nowMillis - millis > RETENTION_MILLIS);
    return lastMillis.keySet().stream()
        .filter(watch -> !watch.keys.intersect(range).isEmpty())
        .mapToInt(Watch::messagesPerDelete)
        .max()
        .orElse(0);
  }
}
