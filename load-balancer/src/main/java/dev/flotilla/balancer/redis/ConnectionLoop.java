package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.common.net.Network;
import dev.flotilla.redis.runtime.IoLoop;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Netty event loop and the Redis connections that are confined to it. Other threads access these
 * connections only by submitting tasks to the loop.
 */
final class ConnectionLoop implements IoLoop {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLoop.class);

  /**
   * The interval at which waiting connections retry admission control. Polling is needed because
   * the HTTP and etcd servers share its capacity, and release it without notification.
   */
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /**
   * Scales the retry interval with the number of waiting connections, so that retrying thousands of
   * them does not take most of the loop's time.
   */
  private static final long POLL_NANOS_PER_CONNECTION = TimeUnit.MICROSECONDS.toNanos(5);

  // Group commit batches the writes of several connections. To collect them, afterPendingInput
  // delays its task for this many polls of the sockets, or until the time limit on a busy loop.
  private static final int GROUP_COMMIT_POLLS = 3;
  private static final long GROUP_COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  // What one iteration writes of large broadcasts, and what each receiver counts as at least.
  private static final long SLICE_BYTES = 512 << 10;
  private static final long MIN_RECEIVER_BYTES = 16 << 10;

  final EventLoop eventLoop;

  final RollCalls cache;

  private final LongSupplier nanoTime;
  private final Set<ClientConnection> connections = new LinkedHashSet<>();

  /** The connections that wait for admission control, by their position in the queue. */
  private final Map<Long, ClientConnection> waiting = new TreeMap<>();

  private long lastTicket;

  /** The connections to process at the end of this iteration, so one write has many replies. */
  private List<ClientConnection> scheduled = new ArrayList<>();

  /** The connections of {@link #scheduleInSlices}, in the order of their turns. */
  private final SequencedSet<ClientConnection> receivers = new LinkedHashSet<>();

  private boolean isSliceScheduled;
  private List<Runnable> afterOthersRead = new ArrayList<>();
  private boolean awaitsOtherLoops;
  private boolean polling;

  /** The tasks of {@link #runInTurn}, by connection, in the order of their turns. */
  private final SequencedMap<ClientConnection, Queue<Runnable>> turns = new LinkedHashMap<>();

  private boolean isTurnScheduled;

  ConnectionLoop(CacheLoop cacheLoop, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.eventLoop = cacheLoop.loop();
    this.cache = cacheLoop.cache();
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  void checkInEventLoop() {
    if (!eventLoop.inEventLoop()) {
      throw new IllegalStateException("a connection is used outside its event loop");
    }
  }

  void add(ClientConnection connection) {
    connections.add(connection);
  }

  void remove(ClientConnection connection) {
    connections.remove(connection);
    turns.remove(connection);
    receivers.remove(connection);
  }

  /** Schedules {@link ClientConnection#processPending} to run after the currently queued tasks. */
  void scheduleProcessing(ClientConnection connection) {
    if (scheduled.isEmpty()) {
      execute(this::processScheduled);
    }
    scheduled.add(connection);
  }

  private void processScheduled() {
    List<ClientConnection> batch = scheduled;
    scheduled = new ArrayList<>(batch.size());
    batch.forEach(connection -> runIsolated(connection, ClientConnection::processPending));
  }

  /**
   * Like {@link #scheduleProcessing}, for a receiver of a broadcast. Writing to thousands of them
   * can take seconds, so the loop serves its other connections in between.
   */
  void scheduleInSlices(ClientConnection receiver) {
    receivers.add(receiver);
    if (!isSliceScheduled) {
      isSliceScheduled = true;
      execute(this::processSlice);
    }
  }

  private void processSlice() {
    for (long bytes = 0; bytes < SLICE_BYTES && !receivers.isEmpty(); ) {
      bytes += Math.max(MIN_RECEIVER_BYTES, receivers.getFirst().unreadBytes());
      runIsolated(receivers.removeFirst(), ClientConnection::processPending);
    }
    isSliceScheduled = !receivers.isEmpty();
    if (isSliceScheduled) {
      var _ = eventLoop.schedule(this::processSlice, 0, TimeUnit.NANOSECONDS);
    }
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
      schedulePoll();
    }
  }

  private void schedulePoll() {
    if (!polling && !waiting.isEmpty() && !eventLoop.isShuttingDown()) {
      polling = true;
      long nanos = Math.max(POLL_NANOS, POLL_NANOS_PER_CONNECTION * waiting.size());
      var _ = eventLoop.schedule(this::poll, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void poll() {
    List.copyOf(waiting.values())
        .forEach(connection -> runIsolated(connection, ClientConnection::retryAdmission));
    polling = false;
    schedulePoll();
  }

  /** Runs the task once all other loops have read the input that is pending on their sockets. */
  void afterAllHaveRead(List<ConnectionLoop> loops, Runnable task) {
    afterOthersRead.add(task);
    if (!awaitsOtherLoops) {
      awaitOtherLoops(loops);
    }
  }

  private void awaitOtherLoops(List<ConnectionLoop> loops) {
    List<Runnable> tasks = afterOthersRead;
    afterOthersRead = new ArrayList<>();
    awaitsOtherLoops = !tasks.isEmpty();
    if (awaitsOtherLoops) {
      tasks.addFirst(() -> awaitOtherLoops(loops));
      var reads = loops.stream().filter(loop -> loop != this).map(ConnectionLoop::nextRead);
      var _ =
          CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
              .thenRun(() -> tasks.forEach(this::execute));
    }
  }

  /**
   * Runs one such task for each iteration of all loops. If thousands of connections ask for a large
   * reply together, each is then sent or counted before the next is built, and other commands run
   * in between.
   */
  void runInTurn(List<ConnectionLoop> loops, ClientConnection connection, Runnable task) {
    turns.computeIfAbsent(connection, _ -> new ArrayDeque<>(1)).add(task);
    scheduleTurn(loops);
  }

  private void scheduleTurn(List<ConnectionLoop> loops) {
    if (!isTurnScheduled && !turns.isEmpty()) {
      isTurnScheduled = true;
      var _ = nextRead().thenRun(() -> afterAllHaveRead(loops, () -> takeTurn(loops)));
    }
  }

  private void takeTurn(List<ConnectionLoop> loops) {
    Map.Entry<ClientConnection, Queue<Runnable>> first = turns.pollFirstEntry();
    if (first != null) {
      Runnable task = first.getValue().remove();
      if (!first.getValue().isEmpty()) {
        turns.putLast(first.getKey(), first.getValue());
      }
      runIsolated(first.getKey(), _ -> task.run());
    }
    isTurnScheduled = false;
    scheduleTurn(loops);
  }

  /** Runs an action, and closes the connection if it throws, so that others are not affected. */
  private static void runIsolated(ClientConnection connection, Consumer<ClientConnection> action) {
    try {
      action.accept(connection);
    } catch (RuntimeException e) {
      log.error("a Redis connection failed unexpectedly", e);
      connection.close(null);
    }
  }

  // ---- callable from any thread ----

  @Override
  public void execute(Runnable task) {
    try {
      eventLoop.execute(task);
    } catch (RejectedExecutionException ended) {
      log.debug("a task came after the end of its loop", ended);
    }
  }

  /** Completes when this loop has read its sockets' pending input, or has shut down. */
  CompletableFuture<Void> nextRead() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // A task scheduled from within the loop runs only after the next poll of the sockets.
    // Network.execute returns false if the loop has shut down.
    Runnable task =
        () -> {
          var _ = eventLoop.schedule(() -> done.complete(null), 0, TimeUnit.NANOSECONDS);
        };
    return Network.execute(eventLoop, task) ? done : CompletableFuture.allOf();
  }

  /**
   * Applies the action to each connection, oldest first. The future completes afterwards, or
   * immediately if the loop has shut down.
   */
  CompletableFuture<Void> forEach(Consumer<ClientConnection> action) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable task =
        () -> {
          List.copyOf(connections).forEach(connection -> runIsolated(connection, action));
          done.complete(null);
        };
    return Network.execute(eventLoop, task) ? done : CompletableFuture.allOf();
  }
}
