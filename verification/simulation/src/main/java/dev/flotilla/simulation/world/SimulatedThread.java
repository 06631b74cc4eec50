package dev.flotilla.simulation.world;

import java.util.function.LongSupplier;

/**
 * Simulates one of a node's threads: the event loop, an apply thread or the snapshot thread. Runs a
 * pass (one iteration of the thread's loop) when there is work or a deadline is reached, but not
 * while an earlier pass waits for a slow disk or the host is suspended.
 */
final class SimulatedThread {
  /** The simulated duration of a pass, and therefore the minimum time between two passes. */
  private static final long PASS_NANOS = 50_000;

  /**
   * The simulated machine. Its world is the whole simulation, whose plan is the cluster's
   * configuration.
   */
  private final Host host;

  private final String name;

  /** The id of the deterministic random sequence that supplies this thread's wake-up delays. */
  private final long randomStream;

  private final LongSupplier pass;
  private long scheduledNanos = Long.MAX_VALUE;
  private long busyUntilNanos;
  private long latestScheduleId;
  private long wakeCount;
  private boolean stopped;

  /**
   * Creates an idle thread.
   *
   * @param fromNanos the earliest time of the first pass
   * @param pass runs one iteration and returns the nanoseconds until the next, or {@code
   *     Long.MAX_VALUE} if none is due
   */
  SimulatedThread(Host host, String name, long randomStream, long fromNanos, LongSupplier pass) {
    this.busyUntilNanos = fromNanos;
    this.host = host;
    this.name = name;
    this.randomStream = randomStream;
    this.pass = pass;
  }

  /** Schedules a pass after a random delay, as an operating system would. */
  void wake() {
    long randomBits = host.world().random().longAt(randomStream, wakeCount++);
    schedule(
        host.world().timeline().nowNanos()
            + DeterministicRandom.below(randomBits, host.world().plan().maxWakeDelayNanos()));
  }

  void end() {
    stopped = true;
  }

  private void schedule(long atNanos) {
    long at = Math.max(atNanos, Math.max(busyUntilNanos, host.pausedUntilNanos()));
    if (stopped || at >= scheduledNanos) {
      return;
    }
    scheduledNanos = at;
    long scheduleId = ++latestScheduleId;
    host.world().timeline().at(at, () -> run(scheduleId));
  }

  private void run(long scheduleId) {
    if (stopped || scheduleId != latestScheduleId) {
      return;
    }
    scheduledNanos = Long.MAX_VALUE;
    long now = host.world().timeline().nowNanos();
    if (now < Math.max(busyUntilNanos, host.pausedUntilNanos())) {
      schedule(now);
      return;
    }
    long delay = host.runPass(name, pass);
    long waited = host.clock().takeDiskDelayNanos();
    busyUntilNanos = now + waited + PASS_NANOS;
    if (delay != Long.MAX_VALUE) {
      schedule(delay > Long.MAX_VALUE - now ? Long.MAX_VALUE - 1 : now + waited + delay);
    }
  }
}
