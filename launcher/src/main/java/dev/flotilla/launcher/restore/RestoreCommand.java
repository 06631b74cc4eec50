package dev.flotilla.launcher.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoreRefusedException;
import dev.flotilla.backup.restore.RestoreSource;
import dev.flotilla.backup.restore.RestoreTarget;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.backup.seed.FounderException;
import dev.flotilla.backup.seed.Founders;
import dev.flotilla.backup.seed.GrpcSeedNode;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.RestoreOptions;
import dev.flotilla.launcher.archive.WorkFolder;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.connect.NewCluster;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.offline.RdbRestoreSource;
import dev.flotilla.launcher.options.FlagValues;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.client.v1.ClusterLevel;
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
 * a seed (the group's initial snapshot), and then bootstraps the groups from the seeds. Repeating
 * the command resumes an interrupted restore. The hidden options are used by {@code flotilla up
 * --restore}.
 */
@Command(
    name = "restore",
    description = {
      "Founds a new cluster on a backup or on RDB files. Run it instead of flotilla init.",
      "",
      "Start all nodes first, with empty folders. The cluster file may have other nodes and",
      "groups than the backup. If the command is interrupted, repeat it. For a cluster on",
      "this machine, use flotilla up --restore.",
      "",
      "Exit code 5 if a node or leader is missing, 78 if the cluster is not empty or does not fit."
    },
    footer = {
      "  flotilla restore /backups -c cluster.yaml --dry-run        shows what the newest cut holds",
      "  flotilla restore /backups -c cluster.yaml --to 2026-03-01T14:04:00Z",
      "  flotilla restore s3://backups/shop -c cluster.yaml --key backup.key --to end",
      "  flotilla restore snapshot.db -c cluster.yaml --open        from etcdctl snapshot save",
      "  flotilla restore a.rdb b.rdb.gz -c cluster.yaml --open     from the masters of a Redis Cluster"
    })
public final class RestoreCommand implements Callable<Integer> {
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);
  private static final String REPEAT = "Repeat the command to finish the restore.";

  @Parameters(
      paramLabel = "TARGET",
      arity = "1..*",
      description =
          "A folder, s3://BUCKET/PREFIX, the file of etcdctl snapshot save, or RDB files, which may be gzipped.")
  private List<String> targets = new ArrayList<>();

  @Mixin private ClusterOptions options = new ClusterOptions();
  @Mixin private RestoreOptions restore = new RestoreOptions();

  @Option(
      names = "--dry-run",
      description = "Reads and builds everything, and shows it. Needs no nodes, and changes none.")
  private boolean dryRun;

  @Option(
      names = "--open",
      description = "Accepts a backup without access control: everybody may do everything.")
  private boolean open;

  @Option(
      names = "--work-dir",
      paramLabel = "FOLDER",
      description =
          "Where the groups are rebuilt. It needs room for twice the data. Default: the temporary folder.")
  private @Nullable Path workDirectory;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "30s",
      converter = FlagValues.Wait.class,
      description = "How long to wait for nodes, and then for leaders. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofSeconds(30);

  /**
   * Whether to print only the backup's cluster id and keyspaces (its etcd-compatible groups), which
   * {@code flotilla up} needs in order to write a cluster file.
   */
  @Option(names = "--describe", hidden = true)
  private boolean describe;

  /**
   * Whether {@code --describe} also verifies all data, which {@code flotilla up --fresh} requests
   * before it deletes the existing cluster.
   */
  @Option(names = "--read-data", hidden = true)
  private boolean readData;

  // The size limits of the future cluster that --read-data checks against, or 0 for the defaults.
  @Option(names = "--key-bytes", hidden = true)
  private int keyBytes;

  @Option(names = "--value-bytes", hidden = true)
  private int valueBytes;

  /**
   * The caller's marker file for an unfinished restore. The file is deleted before the last step,
   * while a repeated run can still recognise the cluster as the result of this restore.
   */
  @Option(names = "--pending-file", hidden = true)
  private @Nullable Path pendingFile;

  /** The {@code --set} overrides of {@code flotilla up}, which are not in the cluster file. */
  @Option(names = "--override", hidden = true)
  private List<String> overrides = new ArrayList<>();

  private final Terminal terminal;
  private final Map<String, @Nullable Object> document = Json.object();

  public RestoreCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      if (describe) {
        try (RestoreSource source = restore.open(targets, ScratchFiles.ofSystem(), terminal)) {
          if (readData) {
            check(source);
          }
          terminal.line(
              Json.text(Json.object("cluster", source.cluster(), "keyspaces", source.keyspaces())));
        }
      } else {
        Overrides own = Overrides.of(overrides, System.getenv());
        run(options.cluster().config(options.cluster().overRunningCluster(own)));
      }
      return ExitCode.DONE;
    } catch (RestoreRefusedException e) {
      throw NewCluster.refused(e.getMessage() + ".", e.advice());
    } catch (FounderException e) {
      throw new CommandFailure(ExitCode.NO_QUORUM, e.getMessage() + ".", REPEAT, e);
    } catch (IOException | StateStorageException e) {
      throw BackupFailures.ofRebuilding(e, "twice the data");
    }
  }

  private void check(RestoreSource source) throws IOException {
    if (source instanceof RdbRestoreSource files) {
      try (WorkFolder work = new WorkFolder(workDirectory)) {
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
      source.readThrough();
    }
  }

  private void run(ClusterConfig config) throws IOException, InterruptedException {

    // With a pending file, the caller is flotilla up, which has already printed these warnings.
    if (pendingFile == null) {
      SettingWarnings.ofFile(config).forEach(terminal::problem);
    }
    String place;
    try (WorkFolder work = new WorkFolder(workDirectory);
        RestoreSource source = restore.open(targets, new ScratchFiles(work.path()), terminal)) {
      ClusterState founded =
          (source instanceof RdbRestoreSource
                  ? FileLayout.genesis(config)
                  : FileLayout.genesisOfExisting(config))
              .state();
      Rebuild.requireKeyspaces(source.keyspaces(), founded);
      document.put("cluster", config.clusterId());
      document.put("source", source.description());
      place = source.place();
      document.put("place", place);
      document.put("time", Instant.ofEpochMilli(source.trueMillis()).toString());
      document.put("dryRun", dryRun);
      source.notices().forEach(terminal::problem);
      say((dryRun ? "Dry run of " : "Restoring ") + source.description() + " from " + place + ".");
      if (dryRun) {
        try (RestoredCluster built =
            build(source, founded, work.workspace(), ProgressDisplay.meter(text()))) {
          built.requireWithin(limits(config));
        }
        options.print(terminal, document, "Nothing was changed.");
        return;
      }
      Map<Integer, GrpcSeedNode> nodes = new TreeMap<>();
      try (ClusterConnection connection = new ClusterConnection(config, ANSWER_TIMEOUT, false)) {
        for (ClusterConfig.Node node : config.nodes()) {
          nodes.put(
              node.id(), new GrpcSeedNode(node.name(), node.grpcAddress(), connection.network()));
        }
        try {
          restore(
              source,
              founded,
              work.workspace(),
              new NewCluster(config, connection, text(), timeout, options.cluster().argument()),
              new RestoreTarget(new Founders(Map.copyOf(nodes)), founded));
        } finally {
          nodes.values().forEach(GrpcSeedNode::close);
        }
      }
    }
    options.print(
        terminal,
        document,
        "Cluster %s is restored: %d nodes, groups %s. Its data is from %s."
            .formatted(
                config.clusterId(),
                config.nodes().size(),
                ClusterConfig.Group.names(config.groups(), " "),
                place));
  }

  private void restore(
      RestoreSource source,
      ClusterState founded,
      Workspace workspace,
      NewCluster cluster,
      RestoreTarget nodes)
      throws IOException, InterruptedException {
    terminal.whenInterrupted(REPEAT);
    // Use the highest feature level (cluster-wide format version) that all nodes support, because
    // nodes of an earlier release could not read metadata of a higher level.
    int level = new UpgradeReport(cluster.awaitNodes("restore", _ -> false)).commonLevel();
    Optional<List<Seed>> interrupted = nodes.interrupted();
    document.put("resumed", interrupted.isPresent());
    List<Seed> seeds;
    if (interrupted.isPresent()) {
      seeds = interrupted.get();
      String earlier = seeds.getFirst().getSource();
      if (!earlier.equals(source.description())) {
        throw NewCluster.refused(
            "an interrupted restore has already founded groups on " + earlier + ".",
            "Finish that one with --to or its files, or start the nodes again with empty folders.");
      }
      say("An earlier run has sent all groups to the nodes. This one finishes it.");
    } else {
      cluster.requireSameClusterFile();
      if (source instanceof RdbRestoreSource) {
        // RDB files never have access control, so check before the long read.
        requireOpen(cluster, "an RDB file");
      }
      ProgressMeter progress = ProgressDisplay.meter(text());
      ClusterState wanted =
          new StateChange(founded).put(ClusterLevel.newBuilder().setLevel(level).build()).result();
      try (RestoredCluster built = build(source, wanted, workspace, progress)) {
        built.requireWithin(limits(cluster.config()));
        if (!built.access().getEnabled()) {
          requireOpen(cluster, "the backup");
        }
        seeds = nodes.stage(built.seeds(workspace, source.description()), progress);
      }
    }
    nodes.found(seeds);
    awaitService(cluster, level);
    if (pendingFile != null) {
      Files.deleteIfExists(pendingFile);
    }
    nodes.finish(seeds);
  }

  private void requireOpen(NewCluster cluster, String source) {
    if (cluster.config().balancer().access() == null && !open) {
      throw NewCluster.refused(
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
      RestoreSource source, ClusterState founded, Workspace workspace, ProgressMeter progress)
      throws IOException {
    RestoredCluster built =
        source.rebuild(
            founded,
            new Rebuild.Options(
                ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()),
                source.millis(),
                restore.floor(),
                restore.shiftTtl(),
                new SecureRandom().nextLong(1, Long.MAX_VALUE)),
            workspace,
            progress);
    RestoreReport report =
        new RestoreReport(built, source instanceof RdbRestoreSource files ? files.report() : null);
    report.lines(terminal).forEach(this::say);
    document.putAll(report.document());
    return built;
  }

  private void awaitService(NewCluster cluster, int level) throws InterruptedException {
    List<String> without = cluster.awaitLeaders();
    if (!without.isEmpty()) {
      throw CommandFailure.noQuorum(
          "All groups are founded, but there is no leader yet of %s."
              .formatted(String.join(", ", without)),
          REPEAT);
    }
    cluster.awaitLayout(level, REPEAT);
  }

  private Terminal text() {
    return options.json() ? terminal.withoutText() : terminal;
  }

  private void say(String line) {
    text().line(line);
  }
}
