package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.Distribution;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadResult;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.load.OperationSource;
import dev.flotilla.bench.load.Pace;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Puts load on one system with its drivers, and measures one cell at a time. */
public final class Trial {

  private static final long FIRST_WRITE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final byte[] FIRST_KEY = "bench-first".getBytes(StandardCharsets.US_ASCII);
  // One client thread saturates a two-core machine. More would take CPU time from the servers.
  private static final int THREADS = 1;
  private static final long SEED = 1;

  /**
   * One benchmark case.
   *
   * @param shape the client type, as {@link SystemDrivers} names it
   * @param outstanding operations in flight
   */
  public record Cell(String shape, Mix work, int outstanding) {}

  /**
   * The input of the client process.
   *
   * @param drivers class name of the system's {@link SystemDrivers}
   * @param loadsKeys whether every key is written before the first turn, as reads need it
   */
  public record Plan(
      String drivers,
      String cluster,
      List<String> servers,
      int keys,
      int valueBytes,
      boolean loadsKeys) {}

  /**
   * The result of one benchmark case.
   *
   * @param operations that succeeded in the measured time
   * @param seconds the measured time
   * @param p50Micros median latency in microseconds
   * @param failures operations that did not succeed in that time
   * @param clientCpuMicros processor time of the client process, per operation
   */
  public record Measured(
      long operations,
      double seconds,
      double p50Micros,
      double p99Micros,
      double p999Micros,
      double maxMicros,
      long failures,
      double clientCpuMicros) {

    public double operationsPerSecond() {
      return operations / seconds;
    }
  }

  static Trial of(Plan plan) throws ReflectiveOperationException {
    SystemDrivers drivers =
        (SystemDrivers) Class.forName(plan.drivers()).getConstructor().newInstance();
    DriverFactories factories = type -> drivers.factory(type, plan.cluster(), plan.servers());
    return new Trial(factories, plan.keys(), plan.valueBytes());
  }

  /** Makes the drivers of a client type. */
  @FunctionalInterface
  interface DriverFactories {
    Driver.Factory factory(String clientType) throws IOException;
  }

  private final DriverFactories factories;
  private final Dataset data;
  private long seed = SEED;

  Trial(DriverFactories factories, int keys, int valueBytes) {
    this.factories = factories;
    this.data = new Dataset("bench-", keys, valueBytes);
  }

  /** Writes every key once. */
  void load(String clientType) throws IOException, InterruptedException {
    awaitFirstAnswer(clientType);
    new LoadRun(_ -> {}, System::nanoTime)
        .load(factories.factory(clientType), THREADS, OperationSource.everyKey(data, SEED));
  }

  /** Waits until a write succeeds, because a new cluster may not have a leader yet. */
  private void awaitFirstAnswer(String clientType) throws IOException {
    long startNanos = System.nanoTime();
    String failure;
    do {
      failure = tryWrite(clientType);
      if (failure == null) {
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    } while (System.nanoTime() - startNanos < FIRST_WRITE_TIMEOUT_NANOS);
    throw new IOException("no write was answered in time; last failure: " + failure);
  }

  /** Opens a new driver each time: some clients never reconnect after a failed first connection. */
  private @Nullable String tryWrite(String clientType) {
    AtomicReference<@Nullable CheckedAnswer> answer = new AtomicReference<>();
    try (Driver driver = factories.factory(clientType).open(1)) {
      driver.submit(0, new LoadOperation.Set(FIRST_KEY, FIRST_KEY));
      CheckedAnswer given;
      do {
        driver.poll(PAUSE_NANOS, (_, _, first) -> answer.set(first));
        given = answer.get();
      } while (given == null);
      return given.failure() == null ? null : given.failure().toString();
    } catch (IOException e) {
      return e.toString();
    }
  }

  Measured measure(Cell cell, Pace pace, double warmupSeconds, double seconds)
      throws IOException, InterruptedException {
    LoadResult result =
        new LoadRun(_ -> {}, System::nanoTime).run(plan(cell, pace, warmupSeconds, seconds));
    Histogram latencies = result.stats().latencies();
    double operations = Math.max(1, latencies.getTotalCount());
    return new Measured(
        latencies.getTotalCount(),
        rounded(result.measuredNanos() / 1e9),
        rounded(latencies.getValueAtPercentile(50) / 1e3),
        rounded(latencies.getValueAtPercentile(99) / 1e3),
        rounded(latencies.getValueAtPercentile(99.9) / 1e3),
        rounded(latencies.getMaxValue() / 1e3),
        result.stats().failureCount() + result.stats().notStarted(),
        rounded(result.clientCpuNanos() / 1e3 / operations));
  }

  private LoadPlan plan(Cell cell, Pace pace, double warmupSeconds, double seconds)
      throws IOException {
    return new LoadPlan(
        factories.factory(cell.shape()),
        cell.outstanding(),
        THREADS,
        OperationSource.mixed(cell.work(), Distribution.UNIFORM, data, seed++),
        pace,
        SEED,
        (long) (warmupSeconds * 1e9),
        Math.max(1, (long) (seconds * 1e9)));
  }

  private static double rounded(double value) {
    return Math.round(value * 1e3) / 1e3;
  }
}
