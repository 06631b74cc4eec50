package dev.flotilla.launcher.restore;

import com.google.protobuf.Empty;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoreRefusedException;
import dev.flotilla.backup.restore.RestoreSource;
import dev.flotilla.backup.restore.RestoreTarget;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.backup.seed.GrpcSeedNode;
import dev.flotilla.backup.seed.SeedDistributor;
import dev.flotilla.backup.seed.SeedNodeException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.RestoreOptions;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.offline.RdbRestoreSource;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla restore}, which bootstraps a new cluster from a backup, a snapshot or
 * Redis RDB files. The command rebuilds each group's state locally, stages it on the empty nodes as
 * a seed, and then bootstraps the groups from the seeds. Repeating the command resumes an
 * interrupted restore. The hidden options are used by {@code flotilla up --restore}.
 */
@Command(
    name = "restore",
    description = {
      "Bootstraps a new cluster from a backup or RDB files. Run it instead of flotilla init.",
      "",
      "Start all nodes first, with empty data directories. The cluster file may have other nodes and",
      "groups than the backup. If the command is interrupted, repeat it. For a cluster on",
      "this machine, use flotilla up --restore.",
      "",
      "Exit code 5 if a node or leader is missing, 78 if the cluster is not empty or does not fit."
    },
    footer = {
      "  flotilla restore /backups -c cluster.yaml --dry-run        shows the newest restore point",
      "  flotilla restore /backups -c cluster.yaml --to 2026-03-01T14:04:00Z",
      "  flotilla restore s3://backups/shop -c cluster.yaml --key backup.key --to end",
      "  flotilla restore snapshot.db -c cluster.yaml --open        from etcdctl snapshot save",
      "  flotilla restore a.rdb b.rdb.gz -c cluster.yaml --open     from the masters of a Redis Cluster"
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);
  private static final String RETRY_ADVICE = "Repeat the command to finish the restore.";

  @Parameters(
      paramLabel = "TARGET",
      arity = "1..*",
      description =
          "A directory, s3://BUCKET/PREFIX, a file from etcdctl snapshot save, or RDB files, which may be gzipped.")
  private List<String> locations = new ArrayList<>();

  @Mixin private ClusterOptions options = new ClusterOptions();
  @Mixin private RestoreOptions restoreOptions = new RestoreOptions();

  @Option(
      names = "--dry-run",
      description =
          "Reads the backup, rebuilds the groups and shows the result. Needs no nodes, and changes none.")
  private boolean dryRun;

  @Option(
      names = "--open",
      description = "Accepts a backup without access control, so that access is unrestricted.")
  private boolean open;

  @Option(
      names = "--work-dir",
      paramLabel = "FOLDER",
      description =
          "The directory in which the groups are rebuilt, with free space for twice the data. Default: the temporary directory.")
  private @Nullable Path workDirectory;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "30s",
      converter = OptionConverters.Timeout.class,
      description = "How long to wait for nodes, and then for leaders. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofSeconds(30);

  /** Whether to print only the cluster id and keyspaces, for {@code flotilla up}'s cluster file. */
  @Option(names = "--describe", hidden = true)
  private boolean describe;

  /** Whether {@code --describe} also verifies all data, before {@code up --fresh} deletes any. */
  @Option(names = "--read-data", hidden = true)
  private boolean readData;

  // The size limits of the future cluster that --read-data checks against, or 0 for the defaults.
  @Option(names = "--key-bytes", hidden = true)
  private int keyBytes;

  @Option(names = "--value-bytes", hidden = true)
  private int valueBytes;

  /**
   * A file by which {@code flotilla up} marks its restore as unfinished, so that its next start
   * repeats the restore. A repeated restore is rejected once the nodes have discarded their seeds,
   * so the file is deleted first.
   */
  @Option(names = "--pending-file", hidden = true)
  private @Nullable Path pendingFile;

  /** The {@code --set} overrides of {@code flotilla up}, which are not in the cluster file. */
  @Option(names = "--override", hidden = true)
  private List<String> overrides = new ArrayList<>();

  private final Terminal terminal;
  private final Map<String, @Nullable Object> jsonOutput = Json.object();

  public RestoreCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      if (describe) {
        try (RestoreSource source =
            restoreOptions.open(locations, ScratchFiles.ofSystem(), terminal)) {
          if (readData) {
            check(source);
          }
          terminal.line(
              Json.text(
                  Json.object("cluster", source.cluster(), "keyspaces", source.etcdKeyspaces())));
        }
      } else {
        Overrides explicitOverrides = Overrides.of(overrides, System.getenv());
        run(options.cluster().config(options.cluster().withRunningOverrides(explicitOverrides)));
      }
      return ExitCode.DONE;
    } catch (RestoreRefusedException e) {
      throw BootstrapChecks.preconditionFailed(e.getMessage() + ".", e.advice());
    } catch (SeedNodeException e) {
      throw new CommandFailure(ExitCode.NO_QUORUM, e.getMessage() + ".", RETRY_ADVICE, e);
    } catch (IOException | StateStorageException e) {
      throw BackupFailures.ofRebuild(e, "twice the data");
    }
  }

  private void check(RestoreSource source) throws IOException {
    if (source instanceof RdbRestoreSource files) {
      try (WorkDirectory work = new WorkDirectory(workDirectory)) {
        files.check(
            KvSettings.of(
                Settings.newBuilder()
                    .setMaxKeyBytes(keyBytes)
                    .setMaxValueBytes(valueBytes)
                    .build()),
            work.workspace(),
            System.currentTimeMillis());
      }
    } else {
      source.verify();
    }
  }

  private void run(ClusterConfig config) throws IOException, InterruptedException {

    // With a pending file, the caller is flotilla up, which has already printed these warnings.
    if (pendingFile == null) {
      SettingWarnings.ofFile(config).forEach(terminal::printErr);
    }
    String location;
    try (WorkDirectory work = new WorkDirectory(workDirectory);
        RestoreSource source =
            restoreOptions.open(locations, new ScratchFiles(work.path()), terminal)) {
      // Derive the new cluster's metadata from the cluster file. A backup ("existing data") gets
      // the lower value size limit of older releases, unless the file explicitly sets a higher one.
      ClusterState initialState =
          (source instanceof RdbRestoreSource
                  ? FileLayout.initialState(config)
                  : FileLayout.initialStateForExistingData(config))
              .state();
      Rebuild.requireKeyspaces(source.etcdKeyspaces(), initialState);
      jsonOutput.put("cluster", config.clusterId());
      jsonOutput.put("source", source.description());
      location = source.canonicalLocation();
      jsonOutput.put("place", location);
      jsonOutput.put("time", Instant.ofEpochMilli(source.wallClockMillis()).toString());
      jsonOutput.put("dryRun", dryRun);
      source.notices().forEach(terminal::printErr);
      printLine(
          (dryRun ? "Dry run of " : "Restoring ")
              + source.description()
              + " from "
              + location
              + ".");
      if (dryRun) {
        try (RestoredCluster built =
            build(source, initialState, work.workspace(), ProgressDisplay.meter(textTerminal()))) {
          built.requireWithin(limits(config));
        }
        options.print(terminal, jsonOutput, "Nothing was changed.");
        return;
      }
      Map<Integer, GrpcSeedNode> nodes = new TreeMap<>();
      try (ClusterConnection connection =
          new ClusterConnection(config, RESPONSE_TIMEOUT, /* stateHash= */ false)) {
        for (ClusterConfig.Node node : config.nodes()) {
          nodes.put(
              node.id(), new GrpcSeedNode(node.name(), node.grpcAddress(), connection.network()));
        }
        try {
          restore(
              source,
              initialState,
              work.workspace(),
              new BootstrapChecks(
                  config, connection, textTerminal(), timeout, options.cluster().commandSuffix()),
              new RestoreTarget(new SeedDistributor(Map.copyOf(nodes)), initialState));
        } finally {
          nodes.values().forEach(GrpcSeedNode::close);
        }
      }
    }
    options.print(
        terminal,
        jsonOutput,
        "Cluster %s is restored: %d nodes, groups %s. Its data is from %s."
            .formatted(
                config.clusterId(),
                config.nodes().size(),
                ClusterConfig.Group.names(config.groups(), " "),
                location));
  }

  private void restore(
      RestoreSource source,
      ClusterState initialState,
      Workspace workspace,
      BootstrapChecks checks,
      RestoreTarget nodes)
      throws IOException, InterruptedException {
    terminal.setInterruptNotice(RETRY_ADVICE);
    // Use the highest feature level that all nodes support, because nodes of the previous release
    // could not read metadata of a higher level.
    int featureLevel = new UpgradeReport(checks.awaitNodes("restore", _ -> false)).commonLevel();
    if (featureLevel < Levels.MINIMUM) {
      throw CommandFailure.badConfiguration(
          "A node runs release %s.".formatted(Levels.release(featureLevel)),
          "Nothing was changed. Start every node with this release.");
    }
    Optional<List<Seed>> interrupted = nodes.findPendingSeeds();
    jsonOutput.put("resumed", interrupted.isPresent());
    List<Seed> seeds;
    if (interrupted.isPresent()) {
      seeds = interrupted.get();
      String earlierSource = seeds.getFirst().getSource();
      if (!earlierSource.equals(source.description())) {
        throw BootstrapChecks.preconditionFailed(
            "an interrupted restore has already founded groups on " + earlierSource + ".",
            "Finish that one with --to or its files, or start the nodes again with empty folders.");
      }
      printLine("An earlier run has sent all groups to the nodes. This one finishes it.");
    } else {
      checks.requireSameClusterFile();
      if (source instanceof RdbRestoreSource) {
        // RDB files never have access control, so check before the long read.
        requireOpenAccessAllowed(checks, "an RDB file");
      }
      ProgressMeter progress = ProgressDisplay.meter(textTerminal());
      StateChange atLevel =
          new StateChange(initialState).put(ClusterState.levelRecord(featureLevel));
      boolean hasAccessFile = checks.config().balancer().access() != null;
      if (hasAccessFile && featureLevel >= Levels.V0_8) {
        atLevel.put(StateKeys.SECRET_REQUIRED, Empty.getDefaultInstance());
      }
      try (RestoredCluster built = build(source, atLevel.result(), workspace, progress)) {
        built.requireWithin(limits(checks.config()));
        if (!built.access().getEnabled()) {
          requireOpenAccessAllowed(checks, "the backup");
        }
        if ((hasAccessFile || built.access().getEnabled()) && featureLevel >= Levels.V0_8) {
          checks.requireSameSecret();
        }
        seeds = nodes.stage(built.seeds(workspace, source.description()), progress);
      }
    }
    nodes.bootstrap(seeds);
    awaitAvailable(checks, featureLevel);
    if (pendingFile != null) {
      Files.deleteIfExists(pendingFile);
    }
    // Make the nodes discard their seeds.
    nodes.finish(seeds);
  }

  private void requireOpenAccessAllowed(BootstrapChecks checks, String source) {
    if (checks.config().balancer().access() == null && !open) {
      throw BootstrapChecks.preconditionFailed(
          source
              + " has no access control, so everybody who reaches a balancer could do everything.",
          "If that is intended, repeat the command with --open.");
    }
  }

  private static KvCopy.Sizes limits(ClusterConfig config) {
    Tuning.Limits limits = config.tuning().limits();
    return new KvCopy.Sizes(limits.keyBytes(), limits.maxValueBytes());
  }

  private RestoredCluster build(
      RestoreSource source, ClusterState initialState, Workspace workspace, ProgressMeter progress)
      throws IOException {
    RestoredCluster built =
        source.rebuild(
            initialState,
            new Rebuild.Options(
                ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()),
                // The restore point on the backed-up cluster's clock, to which expiry times refer.
                // That clock may have been ahead of wallClockMillis().
                source.clusterClockMillis(),
                restoreOptions.minRevision(),
                restoreOptions.shiftTtl(),
                // The id of the new generation.
                new SecureRandom().nextLong(1, Long.MAX_VALUE)),
            workspace,
            progress);
    RestoreReport report =
        new RestoreReport(built, source instanceof RdbRestoreSource files ? files.report() : null);
    report.lines(terminal).forEach(this::printLine);
    jsonOutput.putAll(report.document());
    return built;
  }

  private void awaitAvailable(BootstrapChecks checks, int featureLevel)
      throws InterruptedException {
    List<String> leaderless = checks.awaitLeaders();
    if (!leaderless.isEmpty()) {
      throw CommandFailure.noQuorum(
          "All groups are founded, but there is no leader yet of %s."
              .formatted(String.join(", ", leaderless)),
          RETRY_ADVICE);
    }
    checks.awaitLayout(featureLevel, RETRY_ADVICE);
  }

  private Terminal textTerminal() {
    return options.json() ? terminal.stderrOnly() : terminal;
  }

  private void printLine(String line) {
    textTerminal().line(line);
  }
}
