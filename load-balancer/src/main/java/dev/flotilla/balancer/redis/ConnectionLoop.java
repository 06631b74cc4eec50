package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.net.Network;
import dev.flotilla.redis.read.ReadLoop;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of one event loop, and whose turn it is. Only that loop touches its fields. */
final class ConnectionLoop implements ReadLoop {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLoop.class);

  /** Other protocols release the gate's room too, and tell nobody. */
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final EventLoop loop;
  private final RollCalls cache;
  private final Set<RedisConnection> all = new LinkedHashSet<>();

  /** Those that wait for room in the gate, the oldest first. */
  private final Set<RedisConnection> waiting = new LinkedHashSet<>();

  /**
   * Those with work for the end of this turn of the loop, so that one write carries many replies.
   */
  private List<RedisConnection> due = new ArrayList<>();

  private boolean polling;

  ConnectionLoop(CacheLoop own) {
    this.loop = own.loop();
    this.cache = own.cache();
  }

  EventLoop loop() {
    return loop;
  }

  @Override
  public RollCalls cache() {
    return cache;
  }

  @Override
  public boolean isCurrent() {
    return loop.inEventLoop();
  }

  @Override
  public void execute(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException ended) {
      log.debug("a task came after the end of its loop", ended);
    }
  }

  /** Runs the task at once on the loop, and otherwise soon. */
  private void run(Runnable task) {
    var _ = Network.execute(loop, task);
  }

  void add(RedisConnection connection) {
    all.add(connection);
  }

  // ---- from any thread ----

  void remove(RedisConnection connection) {
    run(() -> {
      all.remove(connection);
      waiting.remove(connection);
    });
  }

  /** Calls {@link RedisConnection#work} after the tasks that the loop has now. */
  void workSoon(RedisConnection connection) {
    if (!isCurrent()) {
      execute(() -> inTurn(connection, RedisConnection::work));
      return;
    }
    if (due.isEmpty()) {
      execute(this::workDue);
    }
    due.add(connection);
  }

  private void workDue() {
    List<RedisConnection> now = due;
    due = new ArrayList<>(now.size());
    for (RedisConnection connection : now) {
      inTurn(connection, RedisConnection::work);
    }
  }

  void setWaiting(RedisConnection connection, boolean waits) {
    run(() -> {
      if (!waits) {
        waiting.remove(connection);
      } else if (waiting.add(connection)) {
        pollSoon();
      }
    });
  }

  private void pollSoon() {
    if (!polling && !waiting.isEmpty() && !loop.isShuttingDown()) {
      polling = true;
      var _ = loop.schedule(this::poll, POLL_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void poll() {
    List.copyOf(waiting).forEach(connection -> inTurn(connection, RedisConnection::retry));
    polling = false;
    pollSoon();
  }

  /** Completes when the loop has read what its sockets have now, or has ended. */
  CompletableFuture<Void> nextRead() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // Unlike a task, one that the loop schedules itself waits for its next look at the sockets.
    Runnable task =
        () -> {
          var _ = loop.schedule(() -> done.complete(null), 0, TimeUnit.NANOSECONDS);
        };
    return Network.execute(loop, task) ? done : CompletableFuture.allOf();
  }

  /** Acts on one of its connections. */
  void act(RedisConnection connection, Consumer<RedisConnection> action) {
    run(() -> inTurn(connection, action));
  }

  /**
   * Acts on each of its connections, the oldest first. Completes when it has, or the loop has
   * ended.
   */
  CompletableFuture<Void> forEach(Consumer<RedisConnection> action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable task =
        () -> {
          List.copyOf(all).forEach(connection -> inTurn(connection, action));
          done.complete(null);
        };
    return Network.execute(loop, task) ? done : CompletableFuture.allOf();
  }

  /** One connection's failure must not keep the others from their turn. */
  private static void inTurn(RedisConnection connection, Consumer<RedisConnection> action) {
    connection.access.enter();
    try {
      action.accept(connection);
    } catch (RuntimeException e) {
      log.error("a Redis connection failed unexpectedly", e);
      connection.close();
    } finally {
      connection.access.leave();
    }
  }
}
