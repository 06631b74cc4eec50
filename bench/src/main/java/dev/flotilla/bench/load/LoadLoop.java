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

  /**
   * The client of the database under test. {@code submit} sends an operation without blocking, and
   * {@code poll} delivers the responses.
   */
  private final Driver driver;

  private final OperationSource source;
  private final Stats stats;
  private final LongSupplier nanoTime;
  private final BooleanSupplier stopped;
  private final ArrivalSchedule arrivals;
  private final SplittableRandom random;

  private final long[] operationStartNanos;
  private int inFlight;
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
    this.arrivals = plan.arrivals().dividedAmong(plan.threads());
    this.random = new SplittableRandom(plan.seed() + thread);
    this.operationStartNanos = new long[plan.connectionsOf(thread)];
    // Staggers the loops that share a rate.
    this.nextDue = arrivals.isOpenLoop() ? thread * 1e9 / plan.arrivals().perSecond() : 0;
  }

  /**
   * Runs until stopped or the source is exhausted, then waits for the operations in flight. The
   * driver's timeout bounds that wait.
   */
  void run() throws IOException {
    startNanos = nanoTime.getAsLong();
    for (int connection = 0; connection < operationStartNanos.length; connection++) {
      onConnectionFree(connection);
    }
    while (arrivals.isOpenLoop() && !isFinished()) {
      long untilNextNanos = startDueOperations();
      stats.backlogSize(backlog.size());
      driver.poll(Math.clamp(untilNextNanos, 0, POLL_NANOS), this);
    }
    while (inFlight > 0) {
      driver.poll(POLL_NANOS, this);
    }
  }

  private boolean isFinished() {
    return exhausted || stopped.getAsBoolean();
  }

  /** Starts or queues all due operations. Returns the nanoseconds until the next one. */
  private long startDueOperations() {
    long elapsed = nanoTime.getAsLong() - startNanos;
    while (nextDue <= elapsed && !exhausted) {
      long due = startNanos + (long) nextDue;
      nextDue += arrivals.nextIntervalNanos(random);
      boolean accepted = !free.isEmpty() || backlog.size() < arrivals.backlog();
      // Count the operation, which is dropped if the backlog is full.
      stats.scheduled(accepted);
      if (!free.isEmpty()) {
        begin(free.pop(), due);
      } else if (accepted) {
        backlog.add(due);
      }
    }
    return (long) Math.ceil(nextDue - elapsed);
  }

  private void onConnectionFree(int connection) {
    if (arrivals.isOpenLoop()) {
      if (backlog.isEmpty() || isFinished()) {
        free.push(connection);
      } else {
        begin(connection, backlog.remove());
      }
    } else if (!stopped.getAsBoolean()) {
      begin(connection, nanoTime.getAsLong());
    }
  }

  private void begin(int connection, long startedAtNanos) {
    LoadOperation next = source.next(connection);
    if (next == null) {
      exhausted = true;
      return;
    }
    inFlight++;
    operationStartNanos[connection] = startedAtNanos;
    driver.submit(connection, next);
  }

  @Override
  public void onResponse(int connection, LoadOperation operation, CheckedAnswer response) {
    OperationFailure failure = response.failure();
    if (failure == null) {
      // A follow-up, such as the write of a read-modify-write, is timed as part of the same
      // operation.
      LoadOperation followUp = source.onSuccess(connection, response);
      if (followUp != null) {
        driver.submit(connection, followUp);
        return;
      }
      long latency = nanoTime.getAsLong() - operationStartNanos[connection];
      stats.recordSuccess(operation.kind(), latency, response.group());
    } else {
      stats.recordFailure(failure);
      source.onFailure(connection, operation);
    }
    inFlight--;
    onConnectionFree(connection);
  }
}
