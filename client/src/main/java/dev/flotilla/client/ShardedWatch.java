package dev.flotilla.client;

import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.range.KeyInterval;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Watches sharded keys. Delivers each change of a key once and in order, including deletes and
 * expiry, also when the key moves to another group. Changes of different keys may be reordered.
 * Closing is optional, because the watch stops polling the cluster when {@link #next} is no longer
 * called. Not thread-safe.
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
  private final ClientRuntime cluster;
  private final KeyInterval keys;
  private volatile WatchPosition position;

  /** The running subscription, or null before the first {@link #next} and after it has stopped. */
  private volatile @Nullable Reading reading;

  private volatile boolean closed;

  private record Reading(ClusterPath.OpenWatch watch, PendingChanges buffer) {}

  ShardedWatch(ClientRuntime cluster, KeyInterval keys, WatchPosition from) {
    this.cluster = cluster;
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
    cluster.checkMayBlock();
    long startNanos = System.nanoTime();
    while (true) {
      if (closed || cluster.isClosed()) {
        throw new NotAppliedException(
            Outcome.Reason.UNAVAILABLE, closed ? "the watch is closed" : "the client was closed");
      }
      Reading now = read();
      long leftNanos = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - startNanos);
      boolean inTime = await(now.buffer.news(), leftNanos);
      PendingChanges.Taken taken = now.buffer.take();
      position = taken.position();
      if (taken.loss() != null || taken.ended()) {
        stop();
      } else {
        now.watch.resume().run();
      }
      if (!taken.changes().isEmpty()) {
        return taken.changes().stream().map(ShardedWatch::change).toList();
      }
      if (taken.loss() != null) {
        throw new NotAppliedException(Outcome.Reason.INVALID, taken.loss());
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while waiting");
      }
      if (!inTime) {
        return List.of();
      }
    }
  }

  private Reading read() {
    Reading now = reading;
    if (now == null) {
      PendingChanges buffer = new PendingChanges(position, System::nanoTime);
      now = new Reading(cluster.path.watch(keys, position, buffer), buffer);
      reading = now;
    }
    return now;
  }

  /**
   * Waits for the future. Returns false on timeout or interrupt, and preserves the interrupt flag.
   */
  private boolean await(CompletableFuture<Void> news, long timeoutNanos) {
    cluster.endWithClient(news);
    try {
      news.get(Math.max(0, timeoutNanos), TimeUnit.NANOSECONDS);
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
   * Converts an event. In a sharded group, the event's mod revision is a log index, and its version
   * field holds the key's revision.
   */
  private static Change change(Event event) {
    KeyValue kv = event.getKv();
    return Watch.change(event, kv.toBuilder().setModRevision(kv.getVersion()).build());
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
    Reading now = reading;
    reading = null;
    if (now != null) {
      now.watch.close().run();
      now.buffer.ended();
    }
  }
}
