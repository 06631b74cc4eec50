package dev.flotilla.bench.targets;

import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.TargetsPage;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/**
 * The default command of {@code bench/run}, which measures the HTTP API, the etcd API and the Java
 * client against the project's performance targets. A {@link Scale} is the size of a run, a {@link
 * Testbed} manages the measured systems' processes, and a {@link TrialRunner} takes and stores the
 * measurements.
 */
@Command(
    name = "bench/run",
    description = {
      "Checks the performance targets of HTTP, etcd's API and the Java client. The commands below measure other things, and release writes the manual's figures.",
      "It takes 35 to 60 minutes on two cores, and nothing else should run meanwhile. Each experiment is stored as soon as it is measured. Exit code 1 if a part has failed; a missed target is not a failure."
    })
public final class TargetsBenchmark extends Benchmark {
  private static final Duration TIMEOUT_PER_ROUND = Duration.ofMinutes(8);

  /**
   * The parts of the benchmark, in the order in which they run. The first part needs an empty
   * cluster. {@code SIZE} compares data sizes, {@code BATCHES} ways of bulk loading, and {@code
   * GROUPS} many Raft groups with one. {@code STREAM} compares the Java client's gRPC stream with
   * an old commit, and {@code RIVALS} with etcd and RheaKV. {@code START} measures the throughput
   * after a cold start.
   */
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
    START,
    /** The CPU time per request. This part runs only if {@code --only} names it. */
    COST;

    /** Returns the running systems that this part reuses from earlier parts. */
    Set<Kind> reusedSystems() {
      return switch (this) {
        case SIZE, START, COST -> Set.of();
        case BATCHES -> Set.of(Kind.FLOTILLA, Kind.LARGE_DATA);
        case GROUPS, STREAM, FAILOVER -> Set.of(Kind.FLOTILLA);
        case HTTP, GRPC, KUBERNETES, RIVALS -> Set.of(Kind.FLOTILLA, Kind.ETCD);
      };
    }
  }

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "These parts only: size, batches, groups, stream, http, grpc, kubernetes, rivals, failover, start. The part cost, the CPU time of a SET and a GET, runs only if it is named.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  private List<Part> only = List.of();

  @Option(
      names = "--quick",
      description =
          "A smoke test with one short round and few keys. The figures are not meaningful.")
  private boolean quick;

  // The option has no effect, and is accepted only because scripts may still pass it.
  @SuppressWarnings("unused")
  @Option(names = "--aside", hidden = true)
  private boolean aside;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "Runs per system in each experiment; at least 3.")
  private int rounds = 3;

  public TargetsBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 25_080);
  }

  @Override
  protected Scale validateOptions() {
    require(rounds >= 3, "--rounds: a spread needs at least 3");
    return new Scale(quick ? 1 : rounds, quick);
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    Scale scale = validateOptions();
    // Each part runs for all builds: this checkout, and any that it is compared with.
    List<String> failed = new ArrayList<>();
    for (Part part : Part.values()) {
      if (isChosen(part)
          && !builds.run(
              RunLog.label(part),
              TIMEOUT_PER_ROUND.multipliedBy(scale.rounds()),
              (testbed, runner) -> run(part, testbed, runner, scale))) {
        failed.add(RunLog.label(part));
      }
    }
    if (failed.isEmpty()) {
      return ExitCode.OK;
    }
    spec.commandLine()
        .getErr()
        .println("error: parts have failed; repeat them with --only " + String.join(",", failed));
    return ExitCode.SOFTWARE;
  }

  private boolean isChosen(Part part) {
    return only.isEmpty() ? part != Part.COST : only.contains(part);
  }

  private void run(Part part, Testbed testbed, TrialRunner runner, Scale scale)
      throws IOException, InterruptedException {
    testbed.discardAllExcept(part.reusedSystems());
    JavaClients clients = new JavaClients(testbed, scale);
    DataParts data = new DataParts(testbed, runner, scale);
    StreamParts stream = new StreamParts(testbed, runner, clients, scale);
    EtcdParts etcd = new EtcdParts(testbed, runner, clients, scale, workspace.kubeApiServer());
    StartParts starts = new StartParts(testbed, runner, scale);
    switch (part) {
      case SIZE -> data.measureDataSize();
      case BATCHES -> data.measureBulkLoading();
      case GROUPS -> stream.measureManyGroups();
      case STREAM -> stream.measureAgainstBaseline();
      case HTTP -> etcd.measureHttp();
      case GRPC -> etcd.measureGrpc();
      case KUBERNETES -> etcd.measureKubernetes();
      case RIVALS -> stream.measureCompetitors();
      case FAILOVER -> starts.measureFailover();
      case START -> starts.measureColdStart();
      case COST -> new CostPart(testbed, runner, scale).measureCpuCost();
    }
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    Map<String, ServerStarter> programs = new TreeMap<>();
    if (!only.equals(List.of(Part.COST))) {
      programs.put("etcd", new CompetitorServers.Etcd());
    }
    if (isChosen(Part.RIVALS)) {
      programs.put("RheaKV", CompetitorServers.Java.RHEAKV);
    }
    if (isChosen(Part.KUBERNETES)) {
      // The program is only asked for its version here, so it needs no etcd address or port offset.
      programs.put("kube-apiserver", new KubernetesStarter(workspace.kubeApiServer(), "", 0));
    }
    return programs;
  }

  @Override
  protected Path resultsDirectory() {
    return workspace.root().resolve("bench/target/results/targets");
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    return TargetsPage.targets(run);
  }
}
