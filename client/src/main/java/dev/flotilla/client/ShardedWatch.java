package dev.flotilla.client;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Watches sharded keys (those that are spread over the Raft groups by slot). Delivers each change
 * of a key once and in order, including deletes and expiry, also when the key moves to another
 * group. Changes of different keys may be reordered. Closing is optional, because the watch stops
 * polling the cluster when {@link #next} is no longer called. Not thread-safe.
 *
 * {@snippet :
 * ShardedWatch watch = client.watch("user:");
 * while (true) {
 *   for (Change change : watch.next(Duration.ofMinutes(1))) {
 *     System.out.println(change);
 *   }
 * }
 * }
 */
public final class ShardedWatch implements AutoCloseable {
  /** A quiet subscription reports its position every ten seconds, so it does within this time. */
  private static final long REGULAR_REPORT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final ClientRuntime runtime;
  private final KeyInterval keys;
  private final boolean namesOnly;
  private final WatchLag lag;
  private volatile WatchPosition position;

  /** The running subscription, or null before the first {@link #next} and after it has stopped. */
  private volatile @Nullable Subscription subscription;

  private volatile boolean closed;

  /**
   * A running watch and its undelivered changes. The watch stops 30 to 40 s after the last {@link
   * #next}. Its {@code resume} action continues the delivery after the buffer was full.
   */
  private record Subscription(
      ClusterPath.OpenWatch watch, PendingChanges buffer, @Nullable WatchPosition awaited) {}

  /** With {@code namesOnly}, events lack their values, and also report a new time to live. */
  ShardedWatch(
      ClientRuntime runtime,
      CallOptions options,
      KeyInterval keys,
      boolean namesOnly,
      WatchPosition from) {
    this.runtime = runtime;
    this.keys = keys;
    this.namesOnly = namesOnly;
    this.position = from;
    this.lag =
        new WatchLag(
            timeoutNanos ->
                runtime.queryPosition(
                    keys,
                    /* afterLocks= */ true,
                    new CallOptions(Math.min(timeoutNanos, options.timeoutNanos()), null)),
            System::nanoTime);
  }

  /** Returns a watch that starts at the groups' current positions. */
  static ShardedWatch fromNow(
      ClientRuntime runtime, CallOptions options, KeyInterval keys, boolean namesOnly) {
    long askedNanos = System.nanoTime();
    WatchPosition now =
        runtime.currentPosition(keys, new CallOptions(options.timeoutNanos(), null));
    ShardedWatch watch = new ShardedWatch(runtime, options, keys, namesOnly, now);
    watch.lag.startAt(askedNanos);
    return watch;
  }

  /**
   * Sets how far the watch may fall behind, which is 30 seconds by default. While the watch cannot
   * prove that it has returned all older changes, {@link #next} throws instead of returning
   * nothing. It also throws between changes, three times in each such period.
   *
   * {@snippet :
   * ShardedWatch watch = client.watch("user:").maxLag(Duration.ofSeconds(3));
   * }
   *
   * @param maxLag 100 ms or more
   * @return this watch
   */
  public ShardedWatch maxLag(Duration maxLag) {
    lag.setMax(maxLag);
    return this;
  }

  /**
   * Returns the position after the last returned change. Pass it to {@link
   * FlotillaClient#watch(String, String)} to resume, in any process.
   *
   * {@snippet :
   * String position = client.watch("user:").position();
   * }
   */
  public String position() {
    return position.toString();
  }

  /**
   * Waits for changes, unless there are some already.
   *
   * {@snippet :
   * List<Change> changes = client.watch("user:").next(Duration.ofSeconds(10));
   * }
   *
   * @return empty when none was seen in time. After a long pause between calls, that result waits
   *     for the cluster to confirm it, also beyond the timeout
   * @throws ChangesLostException when the changes since {@link #position} are gone
   * @throws NotAppliedException with the reason {@code UNAVAILABLE} when the watch may be further
   *     behind than its {@link #maxLag}, in which case it stays usable, or when the thread is
   *     interrupted or the watch or the client is closed. With {@code INVALID} when the read
   *     permission has been revoked
   */
  public List<Change> next(Duration timeout) {
    return nextEvents(timeout).stream().map(ShardedWatch::toChange).toList();
  }

  /** Returns whether the watch is open, and within its {@link #maxLag}. Thread-safe. */
  boolean isCurrent() {
    return !closed && lag.isCurrent();
  }

  List<Event> nextEvents(Duration timeout) {
    runtime.checkMayBlock();
    long startNanos = System.nanoTime();
    long timeoutNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    lag.enter();
    try {
      for (boolean first = true; ; first = false) {
        if (closed || runtime.isClosed()) {
          throw new NotAppliedException(
              Outcome.Reason.UNAVAILABLE, closed ? "the watch is closed" : "the client was closed");
        }
        lag.update(position);
        long leftNanos = timeoutNanos - (System.nanoTime() - startNanos);
        if (!first) {
          requestReport();
          if (leftNanos <= 0 && lag.mayReturnNothing()) {
            return List.of();
          }
        }
        List<Event> events = take(first ? 0 : lag.nanosToWait(leftNanos));
        if (!events.isEmpty()) {
          return events;
        }
      }
    } finally {
      lag.leave();
    }
  }

  /** Waits for changes, for a new position, or for the answer to a check of the lag. */
  private List<Event> take(long waitNanos) {
    Subscription current = ensureSubscribed();
    CompletableFuture<Void> available = current.buffer.whenAvailable();
    runtime.completeOnClose(available);
    await(
        lag.pendingAnswer()
            .<CompletableFuture<?>>map(answer -> CompletableFuture.anyOf(answer, available))
            .orElse(available),
        waitNanos);
    PendingChanges.Batch taken = current.buffer.take();
    position = taken.position();
    if (taken.loss() != null || taken.ended()) {
      stop();
    } else {
      current.watch.resume().run();
    }
    if (taken.changes().isEmpty() && taken.loss() != null) {
      throw taken.loss().get();
    }
    if (taken.changes().isEmpty() && Thread.currentThread().isInterrupted()) {
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while waiting");
    }
    return taken.changes();
  }

  /**
   * Subscribes anew if a check of the lag cannot wait for the next regular report of the position.
   * A subscription reports at once when it reaches the position that was awaited at its start.
   */
  private void requestReport() {
    Subscription current = subscription;
    WatchPosition awaited = lag.awaited();
    if (current != null
        && awaited != null
        && !awaited.equals(current.awaited)
        && lag.nanosUntilStale() < REGULAR_REPORT_NANOS) {
      stop();
      ensureSubscribed();
    }
  }

  private Subscription ensureSubscribed() {
    Subscription current = subscription;
    if (current == null) {
      PendingChanges buffer = new PendingChanges(position, System::nanoTime);
      WatchPosition awaited = lag.awaited();
      current =
          new Subscription(
              runtime.path.watch(keys, position, awaited, namesOnly, buffer), buffer, awaited);
      subscription = current;
      if (closed) {
        stop(); // Another thread has closed the watch meanwhile.
      }
    }
    return current;
  }

  /** Ends on timeout or interrupt too, and preserves the interrupt flag. */
  private static void await(CompletableFuture<?> event, long timeoutNanos) {
    try {
      event.get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException e) {
      // The caller looks at the time itself.
    } catch (ExecutionException e) {
      throw new IllegalStateException("a watch failed", e);
    }
  }

  /**
   * Converts an event from etcd's format. For a sharded key, the event's mod revision is a log
   * index, and its version field holds the key's revision.
   */
  private static Change toChange(Event event) {
    KeyValue kv = event.getKv();
    return Watch.toChange(event, kv.toBuilder().setModRevision(kv.getVersion()).build());
  }

  /**
   * Stops polling the groups now, instead of up to 40 s later. {@link #position} stays valid.
   *
   * {@snippet :
   * try (ShardedWatch watch = client.watch("user:")) {
   *   System.out.println(watch.next(Duration.ofSeconds(10)));
   * }
   * }
   */
  @Override
  public void close() {
    closed = true;
    stop();
  }

  private void stop() {
    Subscription current = subscription;
    subscription = null;
    if (current != null) {
      current.watch.close().run();
      current.buffer.onEnded();
    }
  }
}
