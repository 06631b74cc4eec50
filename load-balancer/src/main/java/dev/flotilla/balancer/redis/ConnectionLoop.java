package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.net.Network;
import dev.flotilla.redis.runtime.IoLoop;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An event loop and its connections. Other threads reach them only through tasks of this loop. */
final class ConnectionLoop implements IoLoop {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLoop.class);

  /** Admission control is polled, because other protocols free its capacity without notice. */
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** Keeps the polling of thousands of connections from taking most of the loop's time. */
  private static final long POLL_NANOS_PER_CONNECTION = TimeUnit.MICROSECONDS.toNanos(5);

  // Writes are collected over so many polls of the sockets, but a busy loop stops sooner.
  private static final int GROUP_COMMIT_POLLS = 3;
  private static final long GROUP_COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  final EventLoop eventLoop;
  final RollCalls cache;

  private final LongSupplier nanoTime;
  private final Set<ClientConnection> all = new LinkedHashSet<>();

  /** The connections that wait for admission, by their tickets. */
  private final Map<Long, ClientConnection> waiting = new TreeMap<>();

  private long lastTicket;

  /** The connections that write at the end of this iteration, so one write carries many replies. */
  private List<ClientConnection> due = new ArrayList<>();

  private List<Runnable> afterOthersRead = new ArrayList<>();
  private boolean awaitsOthers;
  private boolean polling;

  ConnectionLoop(CacheLoop own, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.eventLoop = own.loop();
    this.cache = own.cache();
  }

  void checkIsCurrent() {
    if (!eventLoop.inEventLoop()) {
      throw new IllegalStateException("a connection is used outside its event loop");
    }
  }

  void add(ClientConnection connection) {
    all.add(connection);
  }

  void remove(ClientConnection connection) {
    all.remove(connection);
  }

  /** Calls {@link ClientConnection#work} after the tasks that are queued now. */
  void workSoon(ClientConnection connection) {
    if (due.isEmpty()) {
      execute(this::workDue);
    }
    due.add(connection);
  }

  private void workDue() {
    List<ClientConnection> now = due;
    due = new ArrayList<>(now.size());
    now.forEach(connection -> guarded(connection, ClientConnection::work));
  }

  @Override
  public void afterPendingInput(Runnable task) {
    afterPolls(GROUP_COMMIT_POLLS, nanoTime.getAsLong() + GROUP_COMMIT_NANOS, task);
  }

  private void afterPolls(int polls, long untilNanos, Runnable task) {
    if (polls == 0 || nanoTime.getAsLong() - untilNanos > 0) {
      ((SingleThreadEventLoop) eventLoop).executeAfterEventLoopIteration(task);
    } else {
      Runnable next = () -> afterPolls(polls - 1, untilNanos, task);
      var _ = eventLoop.schedule(next, 0, TimeUnit.NANOSECONDS);
    }
  }

  long nextTicket() {
    return ++lastTicket;
  }

  void setWaiting(long ticket, ClientConnection connection, boolean waits) {
    if (!waits) {
      waiting.remove(ticket);
    } else if (waiting.put(ticket, connection) == null) {
      pollSoon();
    }
  }

  private void pollSoon() {
    if (!polling && !waiting.isEmpty() && !eventLoop.isShuttingDown()) {
      polling = true;
      long nanos = Math.max(POLL_NANOS, POLL_NANOS_PER_CONNECTION * waiting.size());
      var _ = eventLoop.schedule(this::poll, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void poll() {
    List.copyOf(waiting.values())
        .forEach(connection -> guarded(connection, ClientConnection::retry));
    polling = false;
    pollSoon();
  }

  /** Runs the task once all loops have read what their sockets hold now. */
  void afterAllHaveRead(List<ConnectionLoop> loops, Runnable task) {
    afterOthersRead.add(task);
    if (!awaitsOthers) {
      awaitOthers(loops);
    }
  }

  private void awaitOthers(List<ConnectionLoop> loops) {
    List<Runnable> tasks = afterOthersRead;
    afterOthersRead = new ArrayList<>();
    awaitsOthers = !tasks.isEmpty();
    if (awaitsOthers) {
      tasks.addFirst(() -> awaitOthers(loops));
      var reads = loops.stream().filter(loop -> loop != this).map(ConnectionLoop::nextRead);
      var _ =
          CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
              .thenRun(() -> tasks.forEach(this::execute));
    }
  }

  /** One connection's failure must not affect the others. */
  private static void guarded(ClientConnection connection, Consumer<ClientConnection> action) {
    try {
      action.accept(connection);
    } catch (RuntimeException e) {
      log.error("a Redis connection failed unexpectedly", e);
      connection.close(null);
    }
  }

  // ---- for any thread ----

  @Override
  public void execute(Runnable task) {
    try {
      eventLoop.execute(task);
    } catch (RejectedExecutionException ended) {
      log.debug("a task came after the end of its loop", ended);
    }
  }

  /** Completes when the loop has read what its sockets hold now, or has ended. */
  CompletableFuture<Void> nextRead() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // A task that the loop schedules itself waits for the next poll of the sockets.
    Runnable task =
        () -> {
          var _ = eventLoop.schedule(() -> done.complete(null), 0, TimeUnit.NANOSECONDS);
        };
    return Network.execute(eventLoop, task) ? done : CompletableFuture.allOf();
  }

  /** Acts on each connection, the oldest first. Completes afterwards, or if the loop has ended. */
  CompletableFuture<Void> forEach(Consumer<ClientConnection> action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable task =
        () -> {
          List.copyOf(all).forEach(connection -> guarded(connection, action));
          done.complete(null);
        };
    return Network.execute(eventLoop, task) ? done : CompletableFuture.allOf();
  }
}
