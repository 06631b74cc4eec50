package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.ArrivalSchedule;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.Distribution;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.load.OperationSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A load generator that runs trials (measured runs, each after an unmeasured lead-in) against one
 * system from this JVM, using drivers (adapters for that system's client protocol) that validate
 * every response.
 */
public final class LocalLoadClient implements LoadClient {

  private static final long FIRST_WRITE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final byte[] FIRST_KEY = "bench-first".getBytes(StandardCharsets.US_ASCII);
  // One client thread saturates a two-core machine. More would take CPU time from the servers.
  private static final int THREADS = 1;
  private static final long SEED = 1;

  /** The maximum number of operations that may wait for a free client in an open loop. */
  private static final int MAX_BACKLOG = 1_000_000;

  /**
   * One benchmark case, which a trial calls its {@code cell}.
   *
   * @param shape the client type (protocol and connection model), as {@link SystemDrivers} names it
   * @param work the workload
   * @param outstanding the number of operations in flight
   */
  public record LoadCase(String shape, Mix work, int outstanding) {}

  /**
   * The configuration of a load generator.
   *
   * @param drivers the class name of the system's {@link SystemDrivers}
   * @param loadsKeys whether to write every key before the first trial, as read workloads require
   */
  public record Config(
      String drivers,
      String cluster,
      List<String> servers,
      int keys,
      int valueBytes,
      boolean loadsKeys) {}

  public static LocalLoadClient of(Config config) throws IOException {
    try {
      SystemDrivers drivers =
          (SystemDrivers) Class.forName(config.drivers()).getConstructor().newInstance();
      return new LocalLoadClient(
          type -> drivers.factory(type, config.cluster(), config.servers()), config);
    } catch (ReflectiveOperationException e) {
      throw new IOException("the drivers cannot be loaded: " + e, e);
    }
  }

  /** Creates the driver factory for a client type. */
  @FunctionalInterface
  interface DriverFactories {
    Driver.Factory factory(String clientType) throws IOException;
  }

  private final DriverFactories factories;
  private final Dataset data;
  private long seed = SEED;
  private boolean needsPreload;

  LocalLoadClient(DriverFactories factories, Config config) {
    this.factories = factories;
    this.data = new Dataset("bench-", config.keys(), config.valueBytes());
    this.needsPreload = config.loadsKeys();
  }

  @Override
  public Reading runTrial(TrialSpec trial) throws IOException, InterruptedException {
    LoadRun run = new LoadRun(_ -> {}, System::nanoTime);
    if (needsPreload) {
      awaitFirstWrite(trial.cell().shape());
      run.load(
          factories.factory(trial.cell().shape()), THREADS, OperationSource.everyKey(data, SEED));
      needsPreload = false;
    }
    return toReading(run.run(plan(trial)), trial.leadInSeconds());
  }

  /** Summarizes a trial's throughput, latencies and failures. */
  public static Reading toReading(LoadResult result, double leadInSeconds) {
    Histogram nanos = result.stats().latencies();
    double seconds = result.measuredNanos() / 1e9;
    return new Reading(
        nanos.getTotalCount() / seconds,
        seconds,
        leadInSeconds,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        result.stats().failureCount() + result.stats().dropped(),
        Map.of(
            "p99.9, ms", nanos.getValueAtPercentile(99.9) / 1e6,
            "slowest, ms", nanos.getMaxValue() / 1e6,
            "client's processor, µs",
                result.clientCpuNanos() / 1e3 / Math.max(1, nanos.getTotalCount())));
  }

  /** Waits until a write succeeds, because a new cluster may not have a leader yet. */
  private void awaitFirstWrite(String clientType) throws IOException {
    long startNanos = System.nanoTime();
    String failure;
    do {
      failure = tryWrite(clientType);
      if (failure == null) {
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    } while (System.nanoTime() - startNanos < FIRST_WRITE_TIMEOUT_NANOS);
    throw new IOException("no write was answered in time; last failure: " + failure);
  }

  /**
   * Attempts one write, and returns the error or null on success. Each attempt opens a new driver,
   * because some clients never reconnect after a failed first connection.
   */
  private @Nullable String tryWrite(String clientType) {
    AtomicReference<@Nullable CheckedAnswer> response = new AtomicReference<>();
    try (Driver driver = factories.factory(clientType).open(1)) {
      driver.submit(0, new LoadOperation.Set(FIRST_KEY, FIRST_KEY));
      CheckedAnswer received;
      do {
        driver.poll(POLL_NANOS, (_, _, first) -> response.set(first));
        received = response.get();
      } while (received == null);
      return received.failure() == null ? null : received.failure().toString();
    } catch (IOException e) {
      return e.toString();
    }
  }

  /**
   * Plans an open loop with evenly spaced arrivals if the trial has a rate, or else a closed loop.
   */
  private LoadPlan plan(TrialSpec trial) throws IOException {
    return new LoadPlan(
        factories.factory(trial.cell().shape()),
        trial.cell().outstanding(),
        THREADS,
        OperationSource.mixed(trial.cell().work(), Distribution.UNIFORM, data, seed++),
        trial.rate() > 0
            ? new ArrivalSchedule(trial.rate(), /* isPoisson= */ false, MAX_BACKLOG)
            : ArrivalSchedule.CLOSED_LOOP,
        SEED,
        (long) (trial.leadInSeconds() * 1e9),
        Math.max(1, (long) (trial.seconds() * 1e9)));
  }
}
