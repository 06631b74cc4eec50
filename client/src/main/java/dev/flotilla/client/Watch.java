package dev.flotilla.client;

import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.HistoryReader.Cursor;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.Event.EventType;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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
  /** A read waits for changes of these keys, but the changes of others complete a check too. */
  private static final long CATCH_UP_NANOS = 20_000_000L;

  private final WatchLag lag =
      new WatchLag(
          timeoutNanos -> CompletableFuture.completedFuture(queryPosition(timeoutNanos)),
          System::nanoTime);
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

  /** Returns a watch that starts after the keyspace's current revision. */
  static Watch fromNow(KeyspaceCalls calls, KeyInterval keys) {
    long askedNanos = System.nanoTime();
    Watch watch = new Watch(calls, keys, calls.revision() + 1);
    watch.lag.startAt(askedNanos);
    return watch;
  }

  /**
   * Sets how far the watch may fall behind, which is 30 seconds by default. While the watch cannot
   * prove that it has returned all older changes, {@link #next} throws instead of returning
   * nothing. It also throws between changes, three times in each such period.
   *
   * {@snippet :
   * Watch watch = client.keyspace().watch("services/").maxLag(Duration.ofSeconds(3));
   * }
   *
   * @param maxLag 100 ms or more
   * @return this watch
   */
  public Watch maxLag(Duration maxLag) {
    lag.setMax(maxLag);
    return this;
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
   * @return empty when none was seen in time. After a long pause between calls, that result waits
   *     for the cluster to confirm it, also beyond the timeout
   * @throws ChangesLostException when the changes since {@link #revision} are gone
   * @throws NotAppliedException with the reason {@code UNAVAILABLE} when the watch may be further
   *     behind than its {@link #maxLag}, in which case it stays usable, or when the thread is
   *     interrupted or the client is closed. With {@code INVALID} when the read permission has been
   *     revoked
   */
  public List<Change> next(Duration timeout) {
    long startNanos = System.nanoTime();
    lag.enter();
    try {
      while (true) {
        lag.update(position(cursor.next()));
        long leftNanos = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - startNanos);
        long waitNanos = lag.nanosToWait(leftNanos);
        List<Change> changes =
            read(
                Duration.ofNanos(
                    lag.awaited() == null ? waitNanos : Math.min(waitNanos, CATCH_UP_NANOS)));
        if (!changes.isEmpty()) {
          return changes;
        }
        lag.update(position(cursor.next()));
        if (!timeout.minusNanos(System.nanoTime() - startNanos).isPositive()
            && lag.mayReturnNothing()) {
          return changes;
        }
      }
    } finally {
      lag.leave();
    }
  }

  private static WatchPosition position(long nextRevision) {
    return new WatchPosition(new TreeMap<>(Map.of(0, nextRevision)));
  }

  private Outcome<WatchPosition> queryPosition(long timeoutNanos) {
    try {
      return new Outcome.Applied<>(position(calls.within(timeoutNanos).revision() + 1));
    } catch (NotAppliedException e) {
      return e.toOutcome();
    }
  }

  /** Like {@link #next}, without a limit on the lag. */
  List<Change> read(Duration timeout) {
    long startNanos = System.nanoTime();
    // at() clears the caught-up flag, so the first read does not wait, and even a timeout of zero
    // returns the existing changes.
    cursor = cursor.at(cursor.next());
    Duration left = timeout;
    do {
      Optional<HistoryReader.Batch> batch =
          calls.within(lag.maxNanos()).history(cursor, keys, TimeUnit.NANOSECONDS.convert(left));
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
      throw new ChangesLostException(
          "revision %d is ahead of the keyspace, which is at %d"
              .formatted(cursor.next(), knownRevision));
    }
  }

  /** Reports the key, value and revision of {@code kv} instead of the event's own. */
  static Change toChange(Event event, KeyValue kv) {
    return event.getType() == EventType.DELETE
        ? new Change.Deleted(
            kv.getKey().toString(StandardCharsets.UTF_8), kv.getModRevision(), event.getExpired())
        : new Change.Put(new KeyspaceEntry(kv, ValueTypes.of(event.getValueType())));
  }
}
