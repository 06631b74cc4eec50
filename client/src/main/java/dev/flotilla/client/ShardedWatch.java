package dev.flotilla.client;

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
  private final ClientRuntime runtime;
  private final KeyInterval keys;
  private volatile WatchPosition position;

  /** The running subscription, or null before the first {@link #next} and after it has stopped. */
  private volatile @Nullable Subscription subscription;

  private volatile boolean closed;

  /**
   * A running watch and its undelivered changes. The watch stops 30 to 40 s after the last {@link
   * #next}. Its {@code resume} action continues the delivery after the buffer was full.
   */
  private record Subscription(ClusterPath.OpenWatch watch, PendingChanges buffer) {}

  ShardedWatch(ClientRuntime runtime, KeyInterval keys, WatchPosition from) {
    this.runtime = runtime;
    this.keys = keys;
    this.position = from;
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
   * @return empty when none was seen in time
   * @throws NotAppliedException with the reason {@code INVALID} when changes since {@link
   *     #position} have been compacted, or the position belongs to another cluster: start a new
   *     watch, then list the keys. The reason is the same when the read permission has been
   *     revoked. With {@code UNAVAILABLE} when the thread is interrupted, or the watch or the
   *     client is closed
   */
  public List<Change> next(Duration timeout) {
    runtime.checkMayBlock();
    long startNanos = System.nanoTime();
    while (true) {
      if (closed || runtime.isClosed()) {
        throw new NotAppliedException(
            Outcome.Reason.UNAVAILABLE, closed ? "the watch is closed" : "the client was closed");
      }
      Subscription current = ensureSubscribed();
      long leftNanos = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - startNanos);
      boolean inTime = await(current.buffer.whenAvailable(), leftNanos);
      PendingChanges.Batch taken = current.buffer.take();
      position = taken.position();
      if (taken.lossReason() != null || taken.ended()) {
        stop();
      } else {
        current.watch.resume().run();
      }
      if (!taken.changes().isEmpty()) {
        return taken.changes().stream().map(ShardedWatch::toChange).toList();
      }
      if (taken.lossReason() != null) {
        throw new NotAppliedException(Outcome.Reason.INVALID, taken.lossReason(), taken.lossCode());
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while waiting");
      }
      if (!inTime) {
        return List.of();
      }
    }
  }

  private Subscription ensureSubscribed() {
    Subscription current = subscription;
    if (current == null) {
      PendingChanges buffer = new PendingChanges(position, System::nanoTime);
      current = new Subscription(runtime.path.watch(keys, position, buffer), buffer);
      subscription = current;
    }
    return current;
  }

  /** Returns false on timeout or interrupt, and preserves the interrupt flag. */
  private boolean await(CompletableFuture<Void> available, long timeoutNanos) {
    runtime.completeOnClose(available);
    try {
      available.get(Math.max(0, timeoutNanos), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (TimeoutException e) {
      return false;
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
