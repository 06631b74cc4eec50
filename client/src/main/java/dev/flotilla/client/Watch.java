package dev.flotilla.client;

import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Follows the changes of some keys of a {@link Keyspace} (an etcd-compatible MVCC store). Each
 * change is delivered once and in order, and the changes of one revision are delivered together. A
 * watch holds no connection and no memory between two calls, so it needs no closing. Not
 * thread-safe.
 *
 * {@snippet :
 * Watch watch = client.keyspace().watch("services/");
 * while (true) {
 *   for (Change change : watch.next(Duration.ofMinutes(1))) {
 *     System.out.println(change);
 *   }
 * }
 * }
 */
public final class Watch {
  private final KeyspaceCalls calls;
  private final KeyInterval keys;
  private Cursor cursor;

  /** The newest revision that the keyspace is known to have reached. */
  private long knownRevision;

  Watch(KeyspaceCalls calls, KeyInterval keys, long revision) {
    this.calls = calls;
    this.keys = keys;
    this.cursor = new Cursor(revision, 0, /* upToDate= */ false);
  }

  /**
   * Returns the first revision that this watch has not returned yet. Start a new watch there to
   * resume, in any process.
   *
   * {@snippet :
   * long next = client.keyspace().watch("services/").revision();
   * }
   */
  public long revision() {
    return cursor.next();
  }

  /**
   * Waits for changes, unless there are some already.
   *
   * {@snippet :
   * List<Change> changes = client.keyspace().watch("services/").next(Duration.ofSeconds(10));
   * }
   *
   * @return empty when none was seen in time
   * @throws NotAppliedException with the reason {@code INVALID} when the history from {@link
   *     #revision} on has been compacted, or that revision is in the future: list the keys and
   *     watch from there. With {@code UNAVAILABLE} when the thread is interrupted or the client is
   *     closed
   */
  public List<Change> next(Duration timeout) {
    long startNanos = System.nanoTime();
    // at() clears the caught-up flag, so the first read does not wait, and even a timeout of zero
    // returns the existing changes.
    cursor = cursor.at(cursor.next());
    Duration left = timeout;
    do {
      Optional<HistoryReader.Batch> batch =
          calls.history(cursor, keys, TimeUnit.NANOSECONDS.convert(left));
      if (batch.isPresent()) {
        cursor = batch.get().cursor();
        checkNotAhead(batch.get().newest());
        if (!batch.get().events().isEmpty()) {
          return batch.get().events().stream()
              .map(event -> toChange(event, event.getKv()))
              .toList();
        }
      }
      left = timeout.minusNanos(System.nanoTime() - startNanos);
    } while (left.isPositive());
    return List.of();
  }

  /**
   * Rejects a cursor that is ahead of the keyspace. Such a revision comes from another history,
   * such as the one before a restore, and the watch would skip all changes up to it.
   *
   * @param seen the newest revision of some replica, which may lag
   */
  private void checkNotAhead(long seen) {
    knownRevision = Math.max(knownRevision, seen);
    if (cursor.next() - 1 > knownRevision) {
      knownRevision = calls.revision();
    }
    if (cursor.next() - 1 > knownRevision) {
      throw new NotAppliedException(
          Outcome.Reason.INVALID,
          "revision %d is ahead of the keyspace, which is at %d"
              .formatted(cursor.next(), knownRevision));
    }
  }

  /** Reports the key, value and revision of {@code kv} instead of the event's own. */
  static Change toChange(Event event, KeyValue kv) {
    return event.getType() == EventType.DELETE
        ? new Change.Deleted(kv.getKey().toString(StandardCharsets.UTF_8), kv.getModRevision())
        : new Change.Put(new KeyspaceEntry(kv, ValueTypes.of(event.getValueType())));
  }
}
