package dev.flotilla.bench;

import dev.flotilla.bench.load.ArrivalSchedule;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.load.Distribution;
import dev.flotilla.bench.load.LoadPlan;
import dev.flotilla.bench.load.LoadRun;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.load.OperationSource;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.json.JsonMapper;

/**
 * {@code flotilla bench run}: measures the throughput and latency of YCSB-style workloads, in a
 * closed or an open loop. A driver is the client implementation for one protocol.
 */
@Command(
    name = "run",
    description = {
      "Measures throughput and latency: one row for each workload and number of clients.",
      "",
      "Workloads, named as in YCSB, and the distribution of their keys:",
      "  a    50 %% reads, 50 %% updates            zipfian",
      "  b    95 %% reads, 5 %% updates             zipfian",
      "  c    reads only                          zipfian",
      "  d    95 %% reads, 5 %% inserts             latest",
      "  e    95 %% short scans, 5 %% inserts       uniform (rest, etcd)",
      "  f    50 %% reads, 50 %% read-modify-writes zipfian (rest, stream, etcd)",
      "  set  writes only                         uniform",
      "  get  reads only                          uniform",
      "",
      "Without --rate each client sends a request as soon as the last one ends. With --rate operations",
      "are due at fixed times, and latency counts from the due time, so stalls show in the tail.",
      "",
      "Every response is checked. The column cpu us is this process's CPU time per operation.",
      "Exit code 1 when an operation failed or none succeeded.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  flotilla bench run --workload set,get --clients 64",
      "  flotilla bench run --protocol stream --workload a,b,c --clients 1,16,64,256 -o json",
      "  flotilla bench run --protocol rest --workload get --rate 5000 --arrivals poisson"
    },
    abbreviateSynopsis = true,
    sortOptions = false,
    showDefaultValues = true)
final class RunCommand implements Callable<Integer> {
  private enum OutputFormat {
    TEXT,
    JSON
  }

  /** How the operations of an open loop are spread in time. */
  private enum Arrivals {
    FIXED,
    POISSON
  }

  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final int REPORT_FORMAT_VERSION = 2;
  private static final int MAX_ROWS = 100;
  private static final int MAX_CLIENTS = 10_000;
  private static final int MAX_THREADS = 64;
  private static final int MAX_VALUE_BYTES = 4 << 20;
  private static final int MAX_PER_SECOND = 10_000_000;

  @Option(
      names = {"-w", "--workload"},
      split = ",",
      description = "One or more of a,b,c,d,e,f,set,get, run in sequence.")
  private List<Mix> workloads = List.of(Mix.SET);

  @Mixin private DriverOptions driver = new DriverOptions();

  @Option(
      names = "--clients",
      split = ",",
      description = "Concurrent clients. Each number in a list gets its own row.")
  private List<Integer> clients = List.of(64);

  @Option(names = "--rate", description = "Open loop: operations per second.")
  private @Nullable Double rate;

  @Option(
      names = "--utilization",
      description = "Follows each row with an open loop at this fraction of its rate, e.g. 0.5.")
  private @Nullable Double utilization;

  @Option(names = "--arrivals", description = "Open loop: fixed intervals or poisson.")
  private Arrivals arrivals = Arrivals.FIXED;

  @Option(
      names = "--backlog",
      description =
          "Open loop: maximum operations waiting for a free client. Further ones are"
              + " dropped and counted.")
  private int backlog = 10_000;

  @Option(names = "--threads", description = "Threads that drive the clients.")
  private int threads = 1;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 128;

  @Option(names = "--keys", description = "Initial number of keys.")
  private int keys = 100_000;

  @Option(names = "--prefix", description = "Key prefix.")
  private String prefix = "bench-";

  @Option(
      names = "--distribution",
      description =
          "Key distribution: uniform, zipfian (scrambled, 0.99) or latest. Default:"
              + " the workload's own.")
  private @Nullable Distribution distribution;

  @Option(names = "--seconds", description = "How long to measure each row.")
  private double seconds = 30;

  @Option(names = "--warmup", description = "Warm-up seconds per row.")
  private double warmup = 20;

  @Option(
      names = "--load",
      negatable = true,
      description = "Write every key first, once for all rows. Default: if a workload reads keys.")
  private @Nullable Boolean load;

  @Option(names = "--seed", description = "Random seed for operations, keys, values and times.")
  private long seed = 1;

  @Option(
      names = {"-o", "--output"},
      description = "text: a table. json: one document (docs/internals/measuring.md).")
  private OutputFormat output = OutputFormat.TEXT;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws Exception {
    // Reject a workload whose operations the protocol does not support.
    workloads.forEach(driver::check);
    ArrivalSchedule schedule = validateOptions();
    DriverOptions.OpenDrivers opened = driver.open(threads);
    Console console = System.console();
    ProgressLine progress =
        new ProgressLine(spec.commandLine().getErr(), console != null && console.isTerminal());
    try (AutoCloseable _ = opened.network()) {
      return measure(schedule, opened, progress);
    } finally {
      progress.clear();
    }
  }

  private int measure(
      ArrivalSchedule schedule, DriverOptions.OpenDrivers opened, ProgressLine progress)
      throws IOException, InterruptedException {
    Dataset data = new Dataset(prefix, keys, valueBytes);
    LoadRun run = new LoadRun(progress, System::nanoTime);
    if (load == null ? workloads.stream().anyMatch(Mix::needsKeys) : load) {
      progress.begin("all keys");
      run.load(opened.drivers(), threads, OperationSource.everyKey(data, seed));
      progress.clear();
    }

    List<RunReport.Row> rows = new ArrayList<>();
    RunReport report = report(schedule, opened.target(), rows);
    PrintWriter out = spec.commandLine().getOut();
    Consumer<RunReport.Row> onRowFinished =
        row -> {
          progress.clear();
          if (output == OutputFormat.TEXT) {
            out.print(
                rows.isEmpty() ? RunTable.header(report) + RunTable.row(row) : RunTable.row(row));
            out.flush();
          }
          rows.add(row);
        };
    for (Mix mix : workloads) {
      for (int count : clients) {
        progress.begin(mix.label() + " " + count);
        onRowFinished.accept(measureRow(run, opened, data, mix, count, schedule));
        if (utilization != null) {
          ArrivalSchedule open =
              openLoop(Math.max(1, utilization * rows.getLast().operationsPerSecond()));
          onRowFinished.accept(measureRow(run, opened, data, mix, count, open));
        }
      }
    }
    if (output == OutputFormat.JSON) {
      out.println(JSON.writeValueAsString(report));
      out.flush();
    }
    return rows.stream().allMatch(RunReport.Row::isClean) ? 0 : 1;
  }

  private RunReport.Row measureRow(
      LoadRun run,
      DriverOptions.OpenDrivers opened,
      Dataset data,
      Mix mix,
      int count,
      ArrivalSchedule schedule)
      throws IOException, InterruptedException {
    Distribution keyDistribution = distribution == null ? mix.distribution() : distribution;
    LoadPlan plan =
        new LoadPlan(
            opened.drivers(),
            count,
            Math.min(threads, count),
            OperationSource.mixed(mix, keyDistribution, data, seed),
            schedule,
            seed,
            (long) (warmup * 1e9),
            (long) (seconds * 1e9));
    return RunReport.Row.of(mix.label(), lowerCase(keyDistribution), count, run.run(plan));
  }

  private RunReport report(ArrivalSchedule schedule, String target, List<RunReport.Row> rows) {
    return new RunReport(
        REPORT_FORMAT_VERSION,
        lowerCase(driver.protocol),
        target,
        // Whether each client has its own connection.
        driver.separate,
        schedule.isOpenLoop() ? lowerCase(arrivals) : "closed",
        schedule.perSecond(),
        threads,
        keys,
        valueBytes,
        seed,
        warmup,
        seconds,
        rows);
  }

  private static String lowerCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private ArrivalSchedule validateOptions() {
    requireInRange("rows", clients.size() * workloads.size(), 1, MAX_ROWS);
    clients.forEach(count -> requireInRange("--clients", count, 1, MAX_CLIENTS));
    requireInRange("--threads", threads, 1, MAX_THREADS);
    requireInRange("--keys", keys, 1, Dataset.MAX_INITIAL_KEYS);
    requireInRange("--value-bytes", valueBytes, 0, MAX_VALUE_BYTES);
    requireInRange("--seconds", seconds, 0.001, Integer.MAX_VALUE);
    requireInRange("--warmup", warmup, 0, Integer.MAX_VALUE);
    requireInRange("--backlog", backlog, 0, MAX_PER_SECOND);
    if (utilization != null) {
      requireInRange("--utilization", utilization, 0.01, 1);
    }
    if (rate == null) {
      return ArrivalSchedule.CLOSED_LOOP;
    }
    requireInRange("--rate", rate, 0.001, MAX_PER_SECOND);
    return openLoop(rate);
  }

  private ArrivalSchedule openLoop(double perSecond) {
    return new ArrivalSchedule(perSecond, arrivals == Arrivals.POISSON, backlog);
  }

  private void requireInRange(String what, double value, double min, double max) {
    if (!(value >= min && value <= max)) {
      throw new ParameterException(
          spec.commandLine(), String.format(Locale.ROOT, "%s: from %s to %.0f", what, min, max));
    }
  }
}
