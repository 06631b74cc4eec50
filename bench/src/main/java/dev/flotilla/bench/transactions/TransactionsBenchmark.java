package dev.flotilla.bench.transactions;

import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.report.TransactionsPage;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.server.ServerStarter;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.RunLog;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import dev.flotilla.bench.transactions.FlotillaLoads.Load;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run transactions} command, which measures transactions against single-key
 * requests and against etcd and MongoDB, and compares the results with their performance targets.
 * Each part is an {@link Experiment} (one table of the report), in which every {@link Candidate} (a
 * workload and its servers, labelled by a {@link Subject}) is measured once per round, which yields
 * a {@link Sample}. {@link Scale} is the size of the run, and {@link Builds} are the Flotilla
 * versions to measure.
 */
@Command(
    name = "transactions",
    description = {
      "Compares transactions with single requests, and account transfers with etcd and sharded MongoDB.",
      "Three groups warm up for --warmup, with the selected workloads in rotation, and each other system for an eighth of that time. A system that is not installed is skipped; the environment variable MONGOD can name MongoDB's executable."
    })
public final class TransactionsBenchmark extends Benchmark {
  /**
   * The unmeasured load at the start of each trial (one measured run, a "turn" in the help texts).
   */
  static final double LEAD_IN_SECONDS = 0.3;

  private static final int MIN_KEYS = 100;
  private static final int WARM_UP_SLICE_SECONDS = 4;

  /**
   * The fraction of the warm-up time that etcd and MongoDB get. Their servers have no JIT compiler
   * to warm up.
   */
  private static final double COMPETITOR_WARM_UP_FRACTION = 1.0 / 8;

  private static final String ETCD = "etcd";
  private static final String MONGODB = "mongodb";

  /**
   * The parts of the benchmark, in the order in which they run. The last part pauses the cluster's
   * processes while it measures the other systems.
   */
  enum Part {
    WRITES(Experiment.TXN_WRITES),
    LATENCY(Experiment.TXN_LATENCY),
    SNAPSHOTS(Experiment.TXN_READS),
    CONTENTION(Experiment.TXN_CONTENTION),
    TRANSFERS(Experiment.TXN_TRANSFERS);

    final Experiment experiment;

    Part(Experiment experiment) {
      this.experiment = experiment;
    }
  }

  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 3, /* warmup= */ 120);

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "These parts only: writes, latency, snapshots, contention, transfers.")
  private List<Part> only = List.of();

  @Option(
      names = "--rivals",
      split = ",",
      defaultValue = ETCD + "," + MONGODB,
      paramLabel = "SYSTEM",
      description = "The systems to compare transfers with, or none.")
  private List<String> rivals = List.of();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Number of nodes that host the three groups.")
  private int nodes = 3;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "Number of keys, and of accounts for transfers.")
  private int keys = 10_000;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Converters.PositiveSeconds.class,
      description =
          "Transaction timeout in the part contention. It can expire only in a run that lasts longer.")
  private double timeout = 2;

  private final MongoStarter mongo =
      new MongoStarter(System.getenv().getOrDefault("MONGOD", "mongod"));
  private Set<String> installedSystems = Set.of();

  public TransactionsBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 30_080);
  }

  @Override
  protected Scale validateOptions() {
    require(keys >= MIN_KEYS && keys <= Dataset.MAX_INITIAL_KEYS, "--keys: from 100 to 10,000,000");
    require(nodes >= 3 && nodes <= 9, "--nodes: from 3 to 9");
    require(
        List.of(ETCD, MONGODB, "none").containsAll(rivals),
        "--rivals knows etcd, mongodb and none, not " + rivals);
    return timing.scale();
  }

  private boolean isChosen(Part part) {
    return only.isEmpty() || only.contains(part);
  }

  @Override
  protected Map<String, ServerStarter> comparedSystems() {
    Map<String, ServerStarter> programs =
        new TreeMap<>(Map.of(ETCD, new CompetitorServers.Etcd(), MONGODB, mongo));
    programs.keySet().retainAll(isChosen(Part.TRANSFERS) ? rivals : List.of());
    return programs;
  }

  /** Also records which systems are installed, namely those that reported a version. */
  @Override
  protected StoredRun initialResults(Testbed testbed) throws IOException, InterruptedException {
    StoredRun empty = super.initialResults(testbed);
    installedSystems = empty.conditions().versions().keySet();
    return empty;
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, this::measureParts);
  }

  private void measureParts(Testbed testbed, TrialRunner runner)
      throws IOException, InterruptedException {
    Deployment cluster = testbed.startFlotilla("--groups=3", "--nodes=" + nodes);
    // The bank accounts between which the transfers move money.
    AccountBook book = AccountBook.of("account-", keys);
    try (FlotillaLoads flotilla = new FlotillaLoads(cluster, keys, testbed.log)) {
      flotilla.contendedAccounts.createIn(flotilla.store);
      book.createIn(flotilla.store);
      Map<Part, List<Load>> parts = new EnumMap<>(Part.class);
      parts.put(Part.WRITES, flotilla.writes(Scale.CLIENTS));
      parts.put(Part.LATENCY, flotilla.writes(1));
      parts.put(Part.SNAPSHOTS, flotilla.reads());
      parts.put(Part.CONTENTION, flotilla.contendedIncrements(Timing.duration(timeout)));
      ClosedLoopLoad transfers =
          ClosedLoopLoad.ofTransfers(flotilla.store, book, Scale.CLIENTS, testbed.log);
      parts.put(Part.TRANSFERS, List.of(new Load(Subject.FLOTILLA, transfers)));
      parts.keySet().removeIf(part -> !isChosen(part));
      warmUp(runner, cluster, parts);
      for (Map.Entry<Part, List<Load>> each : parts.entrySet()) {
        Part part = each.getKey();
        if (part == Part.TRANSFERS) {
          measureTransfers(testbed, runner, flotilla.store, book);
          continue;
        }
        List<Sample> samples = measureRounds(runner, cluster, part.experiment, each.getValue());
        if (part == Part.CONTENTION) {
          // Verify that the transfers have preserved the total balance.
          flotilla.contendedAccounts.audit(flotilla.store);
          testbed.log.print("the total of the ten accounts is right");
        }
        runner.store(part.experiment, samples);
      }
    }
  }

  /**
   * Warms up by cycling through the loads, because each new kind of load makes the JVMs recompile
   * shared code.
   */
  private void warmUp(TrialRunner runner, Deployment cluster, Map<Part, List<Load>> parts)
      throws IOException, InterruptedException {
    int loads = parts.values().stream().mapToInt(List::size).sum();
    int passes = (int) Math.ceil(timing.warmup / (loads * WARM_UP_SLICE_SECONDS));
    for (int pass = 1; pass <= passes; pass++) {
      double seconds = timing.warmup / (loads * passes);
      for (Map.Entry<Part, List<Load>> part : parts.entrySet()) {
        for (Load load : part.getValue()) {
          String name =
              "%s, %s, pass %s"
                  .formatted(RunLog.label(part.getKey()), RunLog.label(load.subject()), pass);
          // run() takes the seconds of unmeasured load, and then those of measured load.
          runner.warmUp(cluster, name, WARM_UP_SLICE_SECONDS, _ -> load.loop().run(0, seconds));
        }
      }
    }
  }

  private List<Sample> measureRounds(
      TrialRunner runner, Deployment cluster, Experiment experiment, List<Load> loads)
      throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    runner.runRoundRobin(
        loads,
        (round, load) -> {
          Candidate candidate =
              new Candidate(
                  load.subject(), cluster, _ -> load.loop().run(LEAD_IN_SECONDS, timing.seconds));
          samples.add(runner.runTrial(experiment, round, timing.wholeSeconds(), candidate));
        });
    return samples;
  }

  private void measureTransfers(
      Testbed testbed, TrialRunner runner, FlotillaAccounts flotilla, AccountBook book)
      throws IOException, InterruptedException {
    double warmUp = timing.warmup * COMPETITOR_WARM_UP_FRACTION;
    try (TransferComparison systems = new TransferComparison(book, runner, timing, testbed.log)) {
      // Adding a system warms it up for the given seconds, and then pauses its processes.
      systems.add(Subject.FLOTILLA, flotilla.cluster(), flotilla, timing.seconds);
      if (installedSystems.contains(ETCD)) {
        Deployment members = testbed.get(Kind.ETCD);
        AccountStore store = new EtcdAccounts(members);
        book.createIn(store);
        systems.add(Subject.ETCD, members, store, warmUp);
      }
      if (installedSystems.contains(MONGODB)) {
        Deployment servers = testbed.start(Kind.MONGODB, mongo);
        AccountStore store = MongoStarter.connect(testbed.environment, servers.servers);
        book.createIn(store);
        systems.add(Subject.MONGODB, servers, store, warmUp);
      }
      systems.measure();
    }
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    return TransactionsPage.targets(run);
  }
}
