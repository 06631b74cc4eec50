package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * One load generator thread, which sends operations from a source over the connections of one
 * client driver. Each connection simulates one client.
 *
 * <p>In a closed loop a client sends its next request as soon as it has a response, and latency is
 * measured from the send. Such a loop slows down with the database, so its tail latency omits the
 * requests that a stall prevented. In an open loop operations follow a schedule. An operation that
 * finds no free client waits in a backlog, and its latency is measured from its scheduled time. A
 * stall therefore affects every operation scheduled during it, which avoids coordinated omission
 * (G. Tene, "How not to measure latency", 2013).
 */
final class LoadLoop implements Driver.Listener {
  private static final long POLL_NANOS = 100_000_000L;

  private final Driver driver;
  private final OperationSource source;
  private final Stats stats;
  private final LongSupplier nanoTime;
  private final BooleanSupplier stopped;
  private final Pace pace;
  private final SplittableRandom random;

  private final long[] sinceNanos;
  private int busy;
  private boolean exhausted;

  // Open loop only: idle connections, and the scheduled times of waiting operations.
  private final Deque<Integer> free = new ArrayDeque<>();
  private final Deque<Long> backlog = new ArrayDeque<>();
  // The next operation's scheduled time, in nanoseconds since the start. The value is a double, so
  // that rounding does not change the rate.
  private double nextDue;
  private long startNanos;

  /**
   * Creates a loop.
   *
   * @param thread the zero-based index of this loop among the plan's threads
   * @param nanoTime a monotonic clock in nanoseconds
   * @param stopped tells the loop to start no more operations; those in flight still finish
   */
  LoadLoop(
      LoadPlan plan,
      int thread,
      Driver driver,
      Stats stats,
      LongSupplier nanoTime,
      BooleanSupplier stopped) {
    this.driver = driver;
    this.source = plan.source().create(thread, plan.threads());
    this.stats = stats;
    this.nanoTime = nanoTime;
    this.stopped = stopped;
    this.pace = plan.pace().share(plan.threads());
    this.random = new SplittableRandom(plan.seed() + thread);
    this.sinceNanos = new long[plan.connectionsOf(thread)];
    // Staggers the loops that share a rate.
    this.nextDue = pace.isOpen() ? thread * 1e9 / plan.pace().perSecond() : 0;
  }

  /**
   * Runs until stopped or the source is exhausted, then waits for the operations in flight. The
   * driver's timeout bounds that wait.
   */
  void run() throws IOException {
    startNanos = nanoTime.getAsLong();
    for (int connection = 0; connection < sinceNanos.length; connection++) {
      freed(connection);
    }
    while (pace.isOpen() && !ended()) {
      long untilNextNanos = startDueOperations();
      stats.waiting(backlog.size());
      driver.poll(Math.clamp(untilNextNanos, 0, POLL_NANOS), this);
    }
    while (busy > 0) {
      driver.poll(POLL_NANOS, this);
    }
  }

  private boolean ended() {
    return exhausted || stopped.getAsBoolean();
  }

  /** Starts or queues all due operations. Returns the nanoseconds until the next one. */
  private long startDueOperations() {
    long elapsed = nanoTime.getAsLong() - startNanos;
    while (nextDue <= elapsed && !exhausted) {
      long due = startNanos + (long) nextDue;
      nextDue += pace.gapNanos(random);
      boolean isStarted = !free.isEmpty() || backlog.size() < pace.backlog();
      stats.due(isStarted);
      if (!free.isEmpty()) {
        begin(free.pop(), due);
      } else if (isStarted) {
        backlog.add(due);
      }
    }
    return (long) Math.ceil(nextDue - elapsed);
  }

  private void freed(int connection) {
    if (pace.isOpen()) {
      if (backlog.isEmpty() || ended()) {
        free.push(connection);
      } else {
        begin(connection, backlog.remove());
      }
    } else if (!stopped.getAsBoolean()) {
      begin(connection, nanoTime.getAsLong());
    }
  }

  private void begin(int connection, long since) {
    LoadOperation next = source.next(connection);
    if (next == null) {
      exhausted = true;
      return;
    }
    busy++;
    sinceNanos[connection] = since;
    driver.submit(connection, next);
  }

  @Override
  public void answered(int connection, LoadOperation operation, CheckedAnswer answer) {
    OperationFailure failure = answer.failure();
    if (failure == null) {
      LoadOperation more = source.succeeded(connection, answer);
      if (more != null) {
        driver.submit(connection, more);
        return;
      }
      long latency = nanoTime.getAsLong() - sinceNanos[connection];
      stats.succeeded(operation.kind(), latency, answer.group());
    } else {
      stats.failed(failure);
      source.failed(connection, operation);
    }
    busy--;
    freed(connection);
  }
}
