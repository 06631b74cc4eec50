package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code bench/run jobs} command, whose parts {@code package-info.java} describes. */
@Command(
    name = "jobs",
    description = {
      "Compares the Java client's job queue with db-scheduler on PostgreSQL, and measures idle workers and backlogs.",
      "Flotilla warms up for --warmup, and db-scheduler for a quarter of that time."
    })
public final class JobsBenchmark extends Benchmark {
  private static final String RIVAL = "db-scheduler";

  enum Part {
    THROUGHPUT,
    START,
    IDLE,
    BACKLOG
  }

  private record Contestant(Subject subject, Deployment servers, ShopLoad load) {
    /** PostgreSQL has a process for each connection. */
    Candidate with(Reading.Generator generator) {
      List<Long> pids =
          servers.pids().stream()
              .flatMap(pid -> ProcessHandle.of(pid).stream())
              .flatMap(server -> Stream.concat(Stream.of(server), server.descendants()))
              .map(ProcessHandle::pid)
              .toList();
      return new Candidate(subject, "", pids, generator);
    }
  }

  @Mixin private Timing timing = new Timing(/* rounds= */ 5, /* seconds= */ 3, /* warmup= */ 320);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "These parts only: throughput, start, idle, backlog.")
  private List<Part> only = List.of();

  @Option(
      names = "--rivals",
      paramLabel = "SYSTEM",
      description = "The system to compare with, or none.")
  private String rival = RIVAL;

  @Option(names = "--backlog", paramLabel = "N", description = "Number of jobs in a backlog.")
  private int backlog = 1_000_000;

  private boolean hasRival;

  public JobsBenchmark(BenchWorkspace workspace) {
    super(workspace, /* basePort= */ 30_080);
  }

  @Override
  protected Scale validateOptions() {
    require(List.of(RIVAL, "none").contains(rival), "--rivals knows db-scheduler and none");
    require(
        backlog > 0 && backlog % BacklogComparison.BATCH == 0, "--backlog: a multiple of 1,000");
    return timing.scale();
  }

  private boolean isChosen(Part part) {
    return only.isEmpty() || only.contains(part);
  }

  private boolean usesShops() {
    return isChosen(Part.THROUGHPUT) || isChosen(Part.START);
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    return usesShops() && rival.equals(RIVAL) ? Map.of(RIVAL, new PostgresStarter()) : Map.of();
  }

  /** A rival that is not installed reports no version, and is skipped. */
  @Override
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    StoredRun empty = super.initialResults(testbed);
    hasRival = empty.conditions().versions().containsKey(RIVAL);
    return empty;
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::measureParts);
  }

  private void measureParts(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    if (usesShops() || isChosen(Part.IDLE)) {
      Deployment cluster = testbed.startFlotilla("--groups=3", "--nodes=3");
      if (usesShops()) {
        compareShops(testbed, runner, cluster);
      }
      if (isChosen(Part.IDLE)) {
        testbed.discardAllExcept(Set.of(Kind.SERVERS));
        IdleWorkers.measure(testbed, runner, cluster);
      }
    }
    if (isChosen(Part.BACKLOG)) {
      testbed.discardAllExcept(Set.of());
      Deployment node =
          testbed.start(
              Kind.SERVERS,
              new FlotillaStarter(
                  0, List.of("--groups=1", "--nodes-per-group=1"), testbed.serverVariables()));
      try (FlotillaClient client = FlotillaShop.connect(FlotillaShop.nodesOf(node))) {
        new BacklogComparison(client, runner, testbed.log).measure(backlog);
      }
    }
  }

  private void compareShops(Testbed testbed, TrialRunner runner, Deployment cluster)
      throws IOException, InterruptedException {
    List<Contestant> all = new ArrayList<>();
    try (ShopBackend flotilla = new FlotillaShop(cluster)) {
      all.add(warmUp(testbed, Subject.FLOTILLA, cluster, flotilla, timing.warmup));
      if (!hasRival) {
        measureRounds(runner, all);
        return;
      }
      Deployment servers = testbed.start(Kind.POSTGRESQL, new PostgresStarter());
      try (ShopBackend other = PostgresStarter.connect(testbed.environment, servers.servers)) {
        all.add(warmUp(testbed, Subject.DB_SCHEDULER, servers, other, timing.warmup / 4));
        measureRounds(runner, all);
      }
    }
  }

  private static Contestant warmUp(
      Testbed testbed, Subject subject, Deployment servers, ShopBackend shop, double seconds)
      throws IOException, InterruptedException {
    ShopLoad load = new ShopLoad(shop);
    double perSecond = load.throughput(seconds).perSecond();
    testbed.log.print("warmed up %s, %,.0f jobs a second", RunLog.label(subject), perSecond);
    return new Contestant(subject, servers, load);
  }

  private void measureRounds(TrialRunner runner, List<Contestant> all)
      throws IOException, InterruptedException {
    if (isChosen(Part.THROUGHPUT)) {
      runner.measure(
          Experiment.JOBS,
          timing.wholeSeconds(),
          all.stream().map(each -> each.with(each.load::throughput)).toList());
    }
    if (isChosen(Part.START)) {
      runner.measure(
          Experiment.JOB_STARTS,
          timing.wholeSeconds(),
          all.stream().map(each -> each.with(each.load::starts)).toList());
    }
    for (Contestant each : all) {
      each.load.audit();
    }
  }
}
