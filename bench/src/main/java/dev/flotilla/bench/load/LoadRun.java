package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.Driver;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Executes a {@link LoadPlan}: a warm-up followed by a measurement. The load does not pause between
 * the phases, so the first measured second is in steady state. A {@link Driver} holds one thread's
 * connections to the measured database, and an {@link OperationSource} generates the operations to
 * send.
 *
 * @param nanoTime a monotonic clock in nanoseconds
 */
public record LoadRun(Consumer<LoadRun.Tick> listener, LongSupplier nanoTime) {
  private static final long TICK_NANOS = 1_000_000_000L;
  private static final int LOAD_CONNECTIONS = 128;
  private static final long LOAD_TIMEOUT_NANOS = 1_800 * TICK_NANOS;

  /** The number of responses needed to compute a 99th percentile. */
  private static final int MIN_RESPONSES = 100;

  private static final long MAX_EXTENSION_NANOS = 15 * TICK_NANOS;

  /** The phases of a run, in order. */
  public enum Phase {
    /** Every key is written once. */
    LOAD,
    /** The workload runs, but its results are discarded. */
    WARM_UP,
    /** The workload runs and is measured. */
    MEASURE
  }

  /**
   * A progress report, sent about once per second.
   *
   * @param elapsedNanos the time since the phase began
   * @param intervalNanos the time since the previous report
   * @param stats the statistics of that interval
   */
  public record Tick(Phase phase, long elapsedNanos, long intervalNanos, Stats stats) {}

  /**
   * Preloads the database by running a source, usually {@link OperationSource#everyKey}, until it
   * is exhausted.
   *
   * @throws IOException if a client driver fails, or on timeout
   */
  public void load(Driver.Factory drivers, int threads, OperationSource.Factory source)
      throws IOException, InterruptedException {
    load(drivers, threads, source, LOAD_TIMEOUT_NANOS);
  }

  void load(Driver.Factory drivers, int threads, OperationSource.Factory source, long timeoutNanos)
      throws IOException, InterruptedException {
    // The zeros are the random seed for arrival times, which a closed loop does not use, and the
    // warm-up time.
    LoadPlan plan =
        new LoadPlan(
            drivers,
            LOAD_CONNECTIONS,
            threads,
            source,
            ArrivalSchedule.CLOSED_LOOP,
            0,
            0,
            timeoutNanos);
    try (Loops loops = new Loops(plan)) {
      Stats stats = new Stats();
      runPhase(loops, Phase.LOAD, timeoutNanos, stats);
      if (!loops.awaitDone(0)) {
        throw new IOException("the keys could not be loaded in time; failed: " + stats.failures());
      }
    }
  }

  /**
   * Runs the warm-up and the measurement.
   *
   * @throws IOException if a client driver cannot be opened or fails
   */
  public LoadResult run(LoadPlan plan) throws IOException, InterruptedException {
    try (Loops loops = new Loops(plan)) {
      loops.opened.await();
      runPhase(loops, Phase.WARM_UP, plan.warmupNanos(), new Stats());

      Stats stats = new Stats();
      long cpuBefore = processCpuNanos();
      long startNanos = nanoTime.getAsLong();
      List<Long> perSecond = runPhase(loops, Phase.MEASURE, plan.measureNanos(), stats);
      long measured = Math.max(1, nanoTime.getAsLong() - startNanos);
      long cpu = processCpuNanos() - cpuBefore;

      loops.stopped = true;
      loops.awaitDone(Long.MAX_VALUE);
      return new LoadResult(measured, stats, perSecond, loops.reconnects.get(), cpu);
    }
  }

  /**
   * Collects statistics every second until the phase ends or the loops finish. A measurement with
   * too few responses is extended for a limited time.
   *
   * @return the throughput of each interval, in successes per second
   */
  private List<Long> runPhase(Loops loops, Phase phase, long lengthNanos, Stats total)
      throws IOException, InterruptedException {
    List<Long> perSecond = new ArrayList<>();
    long startNanos = nanoTime.getAsLong();
    long last = startNanos;
    boolean done = false;
    while (!done) {
      long remainingNanos = lengthNanos - (last - startNanos);
      boolean extended =
          phase == Phase.MEASURE
              && total.successes() + total.failureCount() < MIN_RESPONSES
              && -remainingNanos < MAX_EXTENSION_NANOS;
      if (remainingNanos <= 0 && !extended) {
        break;
      }
      done =
          loops.awaitDone(
              remainingNanos > 0 ? Math.min(TICK_NANOS, remainingNanos) : TICK_NANOS / 10);
      long now = nanoTime.getAsLong();
      Stats interval = new Stats();
      loops.stats.forEach(interval::drainFrom);
      long intervalNanos = Math.max(1, now - last);
      perSecond.add(Math.round(interval.successes() * 1e9 / intervalNanos));
      listener.accept(new Tick(phase, now - startNanos, intervalNanos, interval));
      total.drainFrom(interval);
      // The backlog (operations waiting for a free client) is a gauge, so keep its latest value.
      total.backlogSize(interval.backlogSize());
      last = now;
    }
    return perSecond;
  }

  /** Returns this process's CPU time, or 0 if the platform does not report it. */
  private static long processCpuNanos() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? Math.max(0, system.getProcessCpuTime())
        : 0;
  }

  /** The threads of a run, each of which has one {@link LoadLoop} and one client driver. */
  private final class Loops implements AutoCloseable {
    private final List<Stats> stats = new ArrayList<>();
    private final AtomicLong reconnects = new AtomicLong();
    private final ExecutorService threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("bench-loop-", 0).daemon().factory());
    private final CountDownLatch opened;
    private final CompletableFuture<Void> running;
    private volatile boolean stopped;

    Loops(LoadPlan plan) {
      opened = new CountDownLatch(plan.threads());
      List<CompletableFuture<Void>> all = new ArrayList<>();
      for (int i = 0; i < plan.threads(); i++) {
        int thread = i;
        Stats threadStats = new Stats();
        stats.add(threadStats);
        all.add(CompletableFuture.runAsync(() -> runLoop(plan, thread, threadStats), threads));
      }
      running = CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
    }

    private void runLoop(LoadPlan plan, int thread, Stats threadStats) {
      try (Driver driver = plan.drivers().open(plan.connectionsOf(thread))) {
        opened.countDown();
        new LoadLoop(plan, thread, driver, threadStats, nanoTime, () -> stopped).run();
        reconnects.addAndGet(driver.reconnects());
      } catch (IOException | RuntimeException e) {
        stopped = true; // stops the other loops too
        while (opened.getCount() > 0) {
          opened.countDown();
        }
        throw new CompletionException(e);
      }
    }

    /**
     * Waits for all loops to finish.
     *
     * @return false on timeout
     * @throws IOException when a loop failed
     */
    boolean awaitDone(long nanos) throws IOException, InterruptedException {
      try {
        running.get(nanos, TimeUnit.NANOSECONDS);
        return true;
      } catch (TimeoutException e) {
        return false;
      } catch (ExecutionException e) {
        throw new IOException("a driver failed: " + e.getCause(), e);
      }
    }

    /** Stops the loops and waits until operations in flight complete or time out. */
    @Override
    public void close() {
      stopped = true;
      threads.close();
    }
  }
}
