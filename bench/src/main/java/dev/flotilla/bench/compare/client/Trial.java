package dev.flotilla.bench.compare.client;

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
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Benchmarks one system once: loads the keys, warms up with each client type, then measures each
 * cell.
 */
public final class Trial {

  private static final long FIRST_WRITE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final byte[] FIRST_KEY = "bench-first".getBytes(StandardCharsets.US_ASCII);
  private static final int WARMUP_OUTSTANDING = 64;
  // One client thread saturates a two-core machine. More would take CPU time from the servers.
  private static final int THREADS = 1;
  private static final long SEED = 1;

  /** The workloads that every system is measured with. */
  public static final List<Mix> WORKLOADS = List.of(Mix.SET, Mix.GET);

  /**
   * One benchmark case.
   *
   * @param shape the client type, as {@link SystemDrivers} names it
   * @param outstanding operations in flight
   */
  public record Cell(String shape, Mix work, int outstanding) {}

  /**
   * The settings of a run. Times in seconds.
   *
   * @param writesFirstSeconds total warm-up with writes before the first cell, divided among the
   *     client types
   * @param readsFirstSeconds the same with reads
   */
  public record Settings(
      int rounds,
      int keys,
      int valueBytes,
      double writesFirstSeconds,
      double readsFirstSeconds,
      double warmupSeconds,
      double seconds,
      String serverHeap) {}

  /**
   * The input of the client process.
   *
   * @param drivers class name of the system's {@link SystemDrivers}
   * @param pids of all server processes
   */
  public record Plan(
      String drivers,
      String cluster,
      List<String> servers,
      List<Long> pids,
      List<Cell> cells,
      Settings settings) {}

  /**
   * The result of one benchmark case.
   *
   * @param operations that succeeded in the measured time
   * @param seconds the measured time
   * @param p50Micros median latency in microseconds
   * @param failures operations that did not succeed in that time
   * @param serverCpuMicros processor time of all the system's processes, per operation
   * @param clientCpuMicros the same of the client process
   */
  public record Measured(
      Cell cell,
      long operations,
      double seconds,
      double p50Micros,
      double p99Micros,
      double p999Micros,
      double maxMicros,
      long failures,
      double serverCpuMicros,
      double clientCpuMicros) {

    public double operationsPerSecond() {
      return operations / seconds;
    }
  }

  /**
   * The client process: measures one system and prints a line of JSON for each cell. Its argument
   * is a {@link Plan} as JSON.
   */
  public static void main(String[] arguments)
      throws IOException, InterruptedException, ReflectiveOperationException {
    JsonMapper json = JsonMapper.builder().build();
    Plan plan = json.readValue(arguments[0], Plan.class);
    of(plan).run(plan.cells(), measured -> System.out.println(json.writeValueAsString(measured)));
    System.out.flush();
    // Some client libraries leave non-daemon threads running, which would keep the JVM alive.
    System.exit(0);
  }

  static Trial of(Plan plan) throws ReflectiveOperationException {
    SystemDrivers drivers =
        (SystemDrivers) Class.forName(plan.drivers()).getConstructor().newInstance();
    DriverFactories factories = type -> drivers.factory(type, plan.cluster(), plan.servers());
    return new Trial(factories, plan.settings(), plan.pids());
  }

  /** Makes the drivers of a client type. */
  @FunctionalInterface
  interface DriverFactories {
    Driver.Factory factory(String clientType) throws IOException;
  }

  private final DriverFactories factories;
  private final Settings settings;
  private final Dataset data;
  private final List<Long> serverPids;
  private long seed = SEED;

  Trial(DriverFactories factories, Settings settings, List<Long> serverPids) {
    this.factories = factories;
    this.settings = settings;
    this.data = new Dataset("bench-", settings.keys(), settings.valueBytes());
    this.serverPids = serverPids;
  }

  void run(List<Cell> cells, Consumer<Measured> results) throws IOException, InterruptedException {
    List<String> clientTypes = cells.stream().map(Cell::shape).distinct().toList();
    load(clientTypes.getFirst());
    LoadRun run = new LoadRun(_ -> {}, System::nanoTime);
    for (Mix work : WORKLOADS) {
      double totalSeconds =
          work == Mix.SET ? settings.writesFirstSeconds() : settings.readsFirstSeconds();
      for (String clientType : clientTypes) {
        Cell cell = new Cell(clientType, work, WARMUP_OUTSTANDING);
        run.run(plan(cell, Pace.CLOSED, 0, totalSeconds / clientTypes.size()));
      }
    }
    for (Cell cell : cells) {
      results.accept(measure(cell, Pace.CLOSED, settings.warmupSeconds(), settings.seconds()));
    }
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
    // The servers' processor time at the end of the warm-up and of the measurement.
    long[] serverNanos = {serverCpuNanos(), 0};
    LoadRun run =
        new LoadRun(
            tick -> serverNanos[tick.phase() == LoadRun.Phase.MEASURE ? 1 : 0] = serverCpuNanos(),
            System::nanoTime);
    LoadResult result = run.run(plan(cell, pace, warmupSeconds, seconds));
    Histogram latencies = result.stats().latencies();
    double operations = Math.max(1, latencies.getTotalCount());
    return new Measured(
        cell,
        latencies.getTotalCount(),
        rounded(result.measuredNanos() / 1e9),
        rounded(latencies.getValueAtPercentile(50) / 1e3),
        rounded(latencies.getValueAtPercentile(99) / 1e3),
        rounded(latencies.getValueAtPercentile(99.9) / 1e3),
        rounded(latencies.getMaxValue() / 1e3),
        result.stats().failureCount() + result.stats().notStarted(),
        rounded((serverNanos[1] - serverNanos[0]) / 1e3 / operations),
        rounded(result.clientCpuNanos() / 1e3 / operations));
  }

  /** Processor time that all servers have used so far. */
  private long serverCpuNanos() {
    return serverPids.stream()
        .mapToLong(pid ->
            ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new IllegalStateException("server " + pid + " ended"))
                .toNanos())
        .sum();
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
        // At least one, because measure() needs a tick to read the servers' processor time.
        Math.max(1, (long) (seconds * 1e9)));
  }

  private static double rounded(double value) {
    return Math.round(value * 1e3) / 1e3;
  }
}
