package dev.flotilla.bench.targets;

import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.Machine;
import dev.flotilla.bench.compare.server.PlainServers;
import dev.flotilla.bench.compare.server.Starter;
import dev.flotilla.bench.report.ResultFiles;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.targets.Testbed.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The program that {@code bench/run} starts after the build. */
@Command(
    name = "bench/run",
    description = {
      "Measures the targets for speed and the README's table, stores the results in docs/benchmarks, and writes docs/benchmarks.md and that table.",
      "It takes 30 to 50 minutes on two cores, and nothing else should run meanwhile. Each experiment is stored as soon as it is measured. Exit code 1 if a part has failed; a missed target is a result."
    },
    abbreviateSynopsis = true,
    sortOptions = false)
public final class TargetsMain implements Callable<Integer> {
  private static final Duration LIMIT_PER_ROUND = Duration.ofMinutes(8);

  /** In the order in which they run. The first needs a cluster that holds no keys yet. */
  enum Part {
    SIZE,
    BATCHES,
    GROUPS,
    STREAM,
    HTTP,
    GRPC,
    KUBERNETES,
    RIVALS,
    FAILOVER,
    START;

    /** The systems that it takes over from the parts before it. */
    Set<Kind> inherits() {
      return switch (this) {
        case SIZE, START -> Set.of();
        case BATCHES -> Set.of(Kind.FLOTILLA, Kind.LARGE_DATA);
        case GROUPS, STREAM, FAILOVER -> Set.of(Kind.FLOTILLA);
        case HTTP, GRPC, KUBERNETES, RIVALS -> Set.of(Kind.FLOTILLA, Kind.ETCD);
      };
    }
  }

  @Option(names = "--root", hidden = true, required = true)
  private Path root = Path.of("");

  @Option(names = "--work", hidden = true, required = true)
  private Path work = Path.of("");

  @Option(names = "--baseline", hidden = true, required = true)
  private Path baseline = Path.of("");

  @Option(names = "--kube-apiserver", hidden = true, required = true)
  private String kubeApiServer = "";

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "Repeats these parts, and keeps the other results, which must be of the same code: size, batches, groups, stream, http, grpc, kubernetes, rivals, failover, start.")
  private List<Part> only = List.of();

  @Option(names = "--render", description = "Only writes the pages from the stored results.")
  private boolean render;

  @Option(
      names = "--quick",
      description =
          "Tries the parts with one short round and few keys, and writes to bench/target/trial. Its figures mean nothing.")
  private boolean quick;

  @Option(
      names = "--rounds",
      description = "Turns of each system in each experiment; at least 3, the default.")
  private int rounds = 3;

  @Option(
      names = "--memory",
      description = "The setting of Flotilla's processes. Default: 1GiB, as with flotilla up.")
  private String memory = "1GiB";

  @Option(names = "--base-port", description = "Base for all loopback ports. Default: 25080.")
  private int basePort = 25_080;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  @Spec private CommandSpec spec = CommandSpec.create();

  /** Ends the process: 0 done, 1 failed, 2 usage. */
  public static void main(String[] arguments) {
    CommandLine command =
        new CommandLine(new TargetsMain()).setCaseInsensitiveEnumValuesAllowed(true);
    command.setExecutionExceptionHandler((e, line, _) -> {
      line.getErr().println("error: " + e.getMessage());
      return ExitCode.SOFTWARE;
    });
    System.exit(command.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (rounds < 3) {
      throw new ParameterException(spec.commandLine(), "--rounds: a spread needs at least 3");
    }
    RunLog log = new RunLog(spec.commandLine().getErr(), System.nanoTime());
    ResultFiles files = new ResultFiles(root);
    if (quick) {
      files = files.copyTo(root.resolve("bench/target/trial"));
    }
    List<String> failed = render ? List.of() : measure(files, log);
    files.render();
    log.print("written: %s", files.page());
    if (!failed.isEmpty()) {
      log.print("error: parts have failed; repeat them with --only %s", String.join(",", failed));
    }
    return failed.isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  /** Returns the parts that have failed. */
  private List<String> measure(ResultFiles files, RunLog log)
      throws IOException, InterruptedException {
    BenchEnvironment environment = new BenchEnvironment(root, basePort);
    Scale scale = new Scale(quick ? 1 : rounds, quick);
    StoredRun results = resultsToExtend(files.read(), environment, log);
    List<String> failed = new ArrayList<>();
    try (Testbed testbed = new Testbed(environment, work, baseline, memory, log)) {
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(testbed::close));
      Turns turns = new Turns(testbed, scale, files, results, log);
      for (Part part : Part.values()) {
        if (only.isEmpty() || only.contains(part)) {
          log.print("== %s", RunLog.label(part));
          try {
            testbed.keepOnly(part.inherits());
            runWithinLimit(part, testbed, turns, scale);
          } catch (IOException e) {
            log.print(
                "%serror: the part %s has failed: %s",
                testbed.tails(), RunLog.label(part), String.valueOf(e.getMessage()));
            failed.add(RunLog.label(part));
          }
        }
      }
    }
    return failed;
  }

  /** A system that hangs must not cost the parts that follow. */
  private void runWithinLimit(Part part, Testbed testbed, Turns turns, Scale scale)
      throws IOException, InterruptedException {
    Duration limit = LIMIT_PER_ROUND.multipliedBy(scale.rounds());
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<Part> done =
          thread.submit(() -> {
            run(part, testbed, turns, scale);
            return part;
          });
      try {
        done.get(limit.toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        done.cancel(true);
        testbed.close();
        throw new IOException("it has not ended within " + limit.toMinutes() + " minutes", e);
      } catch (ExecutionException e) {
        throw new IOException(String.valueOf(e.getCause()), e);
      }
    }
  }

  private void run(Part part, Testbed testbed, Turns turns, Scale scale)
      throws IOException, InterruptedException {
    JavaClients clients = new JavaClients(testbed, scale);
    DataParts data = new DataParts(testbed, turns, scale);
    StreamParts stream = new StreamParts(testbed, turns, clients, scale);
    EtcdParts etcd = new EtcdParts(testbed, turns, clients, scale, kubeApiServer);
    StartParts starts = new StartParts(testbed, turns, scale);
    switch (part) {
      case SIZE -> data.size();
      case BATCHES -> data.batches();
      case GROUPS -> stream.groups();
      case STREAM -> stream.stream();
      case HTTP -> etcd.http();
      case GRPC -> etcd.grpc();
      case KUBERNETES -> etcd.kubernetes();
      case RIVALS -> stream.rivals();
      case FAILOVER -> starts.failover();
      case START -> starts.start();
    }
  }

  /** A page never mixes the figures of two commits, or of two settings. */
  private StoredRun resultsToExtend(StoredRun stored, BenchEnvironment environment, RunLog log)
      throws IOException, InterruptedException {
    StoredRun.Conditions before = stored.conditions();
    boolean extend = !only.isEmpty() && !quick && !stored.samples().isEmpty();
    if (extend
        && !(Machine.hasCodeOf(root, before.commit())
            && before.memory().equals(memory)
            && before.machine().equals(Machine.hardware()))) {
      throw new ParameterException(
          spec.commandLine(),
          "--only: the stored results are of commit %s with --memory %s on %s. Measure all parts."
              .formatted(before.commit(), before.memory(), before.machine()));
    }
    return new StoredRun(
        new StoredRun.Conditions(
            extend ? before.commit() : Machine.commit(root),
            extend ? before.date() : LocalDate.now(Clock.systemUTC()).toString(),
            Machine.hardware(),
            Machine.java(),
            memory,
            versions(environment, log)),
        extend ? stored.samples() : List.of());
  }

  private Map<String, String> versions(BenchEnvironment environment, RunLog log)
      throws InterruptedException {
    Map<String, Starter> programs =
        Map.of(
            "etcd",
            new PlainServers.Etcd(),
            "RheaKV",
            PlainServers.Java.RHEAKV,
            "kube-apiserver",
            new KubernetesStarter(kubeApiServer, "", 0));
    Map<String, String> versions = new TreeMap<>();
    for (Map.Entry<String, Starter> program : programs.entrySet()) {
      try {
        versions.put(program.getKey(), program.getValue().version(environment));
      } catch (IOException e) {
        log.print("warning: %s", String.valueOf(e.getMessage()));
      }
    }
    return versions;
  }
}
