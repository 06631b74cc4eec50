package dev.flotilla.bench.growth;

import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.load.ArrivalSchedule;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.OperationSource;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * A closed-loop write workload. Each run returns a {@link Reading} of its throughput and latencies.
 *
 * @param drivers opens the clients that send the writes
 * @param data generates the numbered keys and their values
 * @param nextKey chooses the number of the next key to write
 * @param leadInSeconds how long the load runs before the measurement begins; must be positive
 */
record WriteLoad(
    Driver.Factory drivers,
    Dataset data,
    ToIntFunction<SplittableRandom> nextKey,
    int clients,
    double leadInSeconds) {
  private static final Duration MAX_WORK_DURATION = Duration.ofDays(1);

  /** An activity that runs concurrently with the load. */
  interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** Creates a load that chooses uniformly among all keys. */
  WriteLoad(Driver.Factory drivers, Dataset data, int clients, double leadInSeconds) {
    this(drivers, data, random -> random.nextInt(data.initialCount()), clients, leadInSeconds);
  }

  Reading run(double seconds) throws IOException, InterruptedException {
    return run(Math.max(1, (long) (seconds * 1e9)), _ -> {}, () -> false);
  }

  /**
   * Starts the work after the lead-in, and measures the load until the work completes. The load's
   * progress reports (ticks) show when the lead-in is over.
   */
  Reading measureDuring(Work work) throws IOException, InterruptedException {
    CountDownLatch measuring = new CountDownLatch(1);
    AtomicBoolean ended = new AtomicBoolean();
    Consumer<LoadRun.Tick> listener =
        tick -> {
          if (tick.elapsedNanos() >= leadInNanos()) {
            measuring.countDown();
          }
        };
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<Reading> load =
          thread.submit(() -> {
            try {
              return run(MAX_WORK_DURATION.toNanos(), listener, ended::get);
            } finally {
              measuring.countDown();
            }
          });
      try {
        measuring.await();
        work.run();
      } finally {
        ended.set(true);
      }
      return load.get();
    } catch (ExecutionException e) {
      throw new IOException("the load has failed: " + e.getCause(), e);
    }
  }

  private Reading run(long nanos, Consumer<LoadRun.Tick> listener, BooleanSupplier ended)
      throws IOException, InterruptedException {
    // Use a new seed, or this run would find the previous run's keys in the caches.
    SplittableRandom random = new SplittableRandom();
    OperationSource source =
        _ -> ended.getAsBoolean() ? null : data.set(nextKey.applyAsInt(random), random);
    // Use one thread. The random seed for arrival times is 0, because a closed loop does not use
    // it.
    LoadPlan plan =
        new LoadPlan(
            drivers,
            clients,
            1,
            (_, _) -> source,
            ArrivalSchedule.CLOSED_LOOP,
            0,
            leadInNanos(),
            nanos);
    return LocalLoadClient.toReading(
        new LoadRun(listener, System::nanoTime).run(plan), leadInSeconds);
  }

  private long leadInNanos() {
    return (long) (leadInSeconds * 1e9);
  }
}
