package dev.flotilla.launcher.local;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.certs.RootToken;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.AotTrainingRun;
import dev.flotilla.launcher.cluster.BackgroundRehearsal;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.FileOwners;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.cluster.JvmCluster;
import dev.flotilla.launcher.cluster.OutOfMemory;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.cluster.Supervisor;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterUpgrade;
import dev.flotilla.launcher.connect.Readiness;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Banner;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.DirectoryLock;
import dev.flotilla.server.Version;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.HostedGroups;
import dev.flotilla.server.node.ProcessTerminator;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code flotilla up}, which runs a complete cluster on this machine in the foreground,
 * either in this JVM or as child processes. The {@link LocalLayout} comes from the options or from
 * the data directory.
 */
@Command(
    name = "up",
    description = {
      "Starts a cluster on this machine: nodes, in groups, and the balancer in front.",
      "Runs until Ctrl-C, which transfers leaderships, flushes and exits. A second Ctrl-C exits",
      "immediately."
    },
    footer = {
      "  flotilla up                         three groups of three nodes, all in one process",
      "  flotilla up --single                one small node, for development and CI",
      "  flotilla up --single --expose --insecure   the same for other containers, without protection",
      "  flotilla up --processes             one process per node, to test failures",
      "  flotilla up --base-port 18080       every port shifted by 10000",
      "  flotilla up --secure                certificates and a token, as in production",
      "  flotilla up --fresh                 deletes the cluster's data first",
      "  flotilla up --restore /backups      a new cluster with the data of the newest backup",
      "  flotilla up --restore dump.rdb      a new cluster with data from Redis",
      "  flotilla up --groups 1 --nodes-per-group 5 --data-dir /tmp/five",
      "  flotilla up --groups 16 --nodes 3   sixteen groups, all on the same three nodes"
    })
public final class UpCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(UpCommand.class);

  static final String INSECURE_WARNING =
      "warning: insecure: nothing is encrypted, and without access control everybody is served";

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration UPGRADE_TIMEOUT = Duration.ofSeconds(30);

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Mixin private UpOptions options = new UpOptions();

  @Mixin private OutputOption output = new OutputOption();

  /** Whether this process exits with its parent, such as {@code flotilla demo}. */
  @Option(names = "--supervised", hidden = true)
  private boolean supervised;

  private final Terminal terminal;

  public UpCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    DataDirectory directory = new DataDirectory(clusterOption.directory());
    FileOwners.SYSTEM.checkLocalCluster(directory.path());
    LocalLayout layout = options.layout(directory);
    Overrides overrides = options.overrides();
    try (DirectoryLock _ = directory.lock(DataDirectory.LOCK_TIMEOUT)) {
      return run(layout, directory, overrides, startNanos);
    }
  }

  private int run(LocalLayout layout, DataDirectory directory, Overrides overrides, long startNanos)
      throws IOException, InterruptedException {
    Preflight.requireFreePorts(layout, overrides);
    if (options.processes) {
      StartScript.require(StartScript.path(), "--processes"); // Fails before anything is deleted.
    }
    DataDirectory.RestoreSpec backup = options.checkRestore(directory);
    if (options.fresh && validateAndClear(options, directory)) {
      String deleted = "Deleted the data in " + directory.path();
      output.print(terminal, Json.object("message", deleted), deleted);
    }
    if (backup != null) {
      directory.prepareRestore(layout, backup);
    }
    ClusterConfig requested = directory.prepare(layout, options.secure, overrides);
    String etcdProblem = etcdProblem(requested);
    LocalRedisPort redis = LocalRedisPort.choose(checkAddresses(requested, etcdProblem), overrides);
    ClusterConfig config = redis.config();
    CertificateDirectory.createLocal(config, () -> CertificateNames.all(config));
    Preflight.requireDiskSpace(directory.path());
    StopSignals signals =
        ServerStartup.begin(
            terminal,
            config,
            directory.path(),
            overrides,
            options.processes ? "supervisor" : "flotilla",
            /* mayLogToStdout= */ false,
            supervised);
    // The layout may have changed at runtime, so use the copy in the nodes' directories.
    CurrentLayout known = CurrentLayout.lastKnown(config);
    ClusterConfig current = config.with(known.config().groups(), known.remainingNodes(config));
    if (!output.json()) {
      Banner.print(terminal, Version.text(), describeLayout(current));
    }
    if (config.isInsecure()) {
      terminal.printErr(INSECURE_WARNING);
    }
    warnAboutIgnoredSettings(current);
    if (backup == null) {
      warnAboutLostData(current);
    }
    ProcessFile.PortProblems problems = new ProcessFile.PortProblems(etcdProblem, redis.problem());
    try (Supervisor supervisor =
        new Supervisor(
            directory,
            config,
            overrides.inheritable(),
            terminal,
            signals,
            problems,
            OutOfMemory::kernelKills)) {
      start(supervisor, config, directory);
      if (backup != null
          && !options.restore.run(
              directory, config.tuning().limits(), terminal, output.json(), signals::isRequested)) {
        stop(supervisor);
        throw new CommandFailure(
            ExitCode.INTERRUPTED, "The restore was stopped.", "Repeat the command to finish it.");
      }
      int code = serve(config, directory, supervisor, signals, startNanos);
      stop(supervisor);
      return code;
    }
  }

  /**
   * Checks the listen addresses and returns the configuration to start with, which has no etcd port
   * if {@code etcdProblem} is set.
   *
   * @throws CommandFailure if an address is in use, or is exposed without TLS or {@code --insecure}
   */
  private static ClusterConfig checkAddresses(
      ClusterConfig requested, @Nullable String etcdProblem) {
    ClusterConfig config =
        etcdProblem == null ? requested : requested.with(requested.balancer().withEtcd(null));
    Preflight.requireTlsIfExposed(config);
    Preflight.requireFreePorts(config, "Stop that program, or choose another address with --set.");
    return config;
  }

  /**
   * Returns why the cluster starts without an etcd port, or null if the port is available or not
   * configured. A port conflict is not fatal, because many machines already run etcd.
   */
  private static @Nullable String etcdProblem(ClusterConfig config) {
    if (config.etcdGroup().isEmpty()) {
      return "none, because this cluster was created without that group; --fresh deletes all data and creates a new cluster";
    }
    ClusterConfig.Endpoint etcd = config.balancer().etcd();
    return etcd == null
        ? null
        : Preflight.describePortOwner(etcd.listen())
            .map(owner ->
                "none, because port %d is %s; choose another with --set balancer.etcd=HOST:PORT"
                    .formatted(etcd.listen().port(), owner))
            .orElse(null);
  }

  /** Warns about nodes that lost a group's data. They wait forever if no member has it. */
  private void warnAboutLostData(ClusterConfig config) {
    for (ClusterConfig.Group group : config.groups()) {
      List<ClusterConfig.Node> hosts = config.hostsOf(group);
      List<ClusterConfig.Node> emptyNodes =
          hosts.stream()
              .filter(node -> HostedGroups.withMissingData(config, node).contains(group))
              .toList();
      if (!emptyNodes.isEmpty()) {
        terminal.printErr(
            "warning: %s is initialised, but %s %s no data of it: %s"
                .formatted(
                    group.name(),
                    emptyNodes.stream()
                        .map(ClusterConfig.Node::name)
                        .collect(Collectors.joining(", ")),
                    emptyNodes.size() == 1 ? "holds" : "hold",
                    emptyNodes.size() == hosts.size()
                        ? "its data is gone. Restore it, or start empty with --set bootstrap=true."
                        : "the other members will send it."));
      }
    }
  }

  private void warnAboutIgnoredSettings(ClusterConfig config) {
    SettingWarnings.of(config, config.nodes()).forEach(terminal::printErr);
    ServerStartup.warnAboutTraceSettings(terminal);
    for (String variable :
        List.of(
            "FLOTILLA_NODE_ZONE",
            "FLOTILLA_NODE_GRPC",
            "FLOTILLA_NODE_HTTP",
            "FLOTILLA_NODE_LISTEN")) {
      if (!options.processes && !System.getenv().getOrDefault(variable, "").isEmpty()) {
        terminal.printErr(
            SettingWarnings.noEffect(variable, "the whole cluster runs in one process"));
      }
    }
  }

  private void start(Supervisor supervisor, ClusterConfig config, DataDirectory directory)
      throws IOException {
    LOG.info("event=up cluster={} processes={}", config.clusterId(), options.processes);
    if (options.processes) {
      String script = StartScript.require(StartScript.path(), "--processes");
      supervisor.start(
          new Supervisor.ChildCommands(
              script, options.childArguments(), balancerArguments(config)));
    } else {
      supervisor.start(
          JvmCluster.start(
              config,
              options.chaos,
              new BalancerInstance.DashboardOptions(
                  options.chaos ? new LocalCluster(directory.path()) : null,
                  options.grafana,
                  directory.path()),
              new ProcessTerminator("The whole cluster, which shares this process,")));
    }
  }

  /** Like {@link #clear}, but first validates the options of the new cluster. */
  static boolean validateAndClear(UpOptions options, DataDirectory directory) throws IOException {
    ClusterConfig next = directory.preview(options.layout(), options.secure, options.overrides());
    LocalRedisPort.requireFree(checkAddresses(next, etcdProblem(next)));
    return clear(directory);
  }

  /** Deletes the data and returns whether there was any. The caller holds the directory's lock. */
  static boolean clear(DataDirectory directory) throws IOException {
    Optional<ClusterConfig> stored = directory.storedConfig();
    if (stored.isPresent()) {
      // A port in use may belong to a manually started node that still needs its files.
      Preflight.requireFreePorts(
          stored.get(),
          "The cluster that --fresh would delete has these ports, and may still run. Stop that"
              + " program, or choose another --data-dir.");
      directory.requireOnlyDataOf(stored.get());
    }
    return directory.clear();
  }

  private List<String> balancerArguments(ClusterConfig config) {
    List<String> arguments = new ArrayList<>();
    if (config.balancer().etcd() == null) {
      arguments.addAll(List.of("--set", "balancer.etcd="));
    }
    if (config.balancer().redis() == null) {
      arguments.addAll(List.of("--set", LocalRedisPort.SETTING + "="));
    }
    if (options.grafana != null) {
      arguments.addAll(List.of("--grafana", options.grafana));
    }
    return arguments;
  }

  /** Waits until the cluster is ready, prints the summary, and then waits for a stop signal. */
  private int serve(
      ClusterConfig config,
      DataDirectory directory,
      Supervisor supervisor,
      StopSignals signals,
      long startNanos)
      throws IOException, InterruptedException {
    Readiness readiness =
        Readiness.await(
            config,
            READY_TIMEOUT,
            () -> signals.isRequested() || supervisor.hasChildExited(),
            terminal::progress);
    BackgroundRehearsal rehearsal = BackgroundRehearsal.requested();
    if (readiness.isReady()) {
      finalizeUpgrade(config, directory, readiness);
      // From here on, a node with an empty directory counts as having lost its data, not as new.
      directory.markBootstrapped();
      RootToken.createIfMissing(config).ifPresent(terminal::printErr);
      supervisor.markReady();
      long millis = (System.nanoTime() - startNanos) / 1_000_000;
      ReadyScreen screen = new ReadyScreen(supervisor.processFile(), directory.path());
      if (output.json()) {
        terminal.line(Json.text(screen.document(millis)));
      } else {
        screen.print(
            terminal, terminal.green("Ready") + " in " + formatSeconds(millis), readiness.view());
        rehearsal.notice().ifPresent(terminal::line);
        printExamples(screen, config);
      }
      if (AotTrainingRun.isRequested()) {
        ClusterConfig.Endpoint etcd = config.balancer().etcd();
        ClusterConfig.Endpoint redis = config.balancer().redis();
        new AotTrainingRun(
                screen.balancerUrl(),
                etcd == null ? null : "http://" + etcd.advertise(),
                redis == null ? null : redis.advertise().toString())
            .run();
        signals.stop("the rehearsal is over");
      } else {
        rehearsal.start();
      }
    } else if (!signals.isRequested()) {
      throw CommandFailure.noQuorum(
          "Not ready after %d s: %s."
              .formatted(
                  Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(),
                  readiness.notReadyReason()),
          (supervisor.hasChildExited()
                  ? "A process has ended, and its log says why. "
                  : readiness.mayBeSlow() ? "The machine may be too busy for so many nodes. " : "")
              + "The logs are in "
              + config.logDirectory()
              + ".");
    }
    String reason = signals.await();
    rehearsal.stop();
    LOG.info("event=stopping why=\"{}\"", reason);
    if (signals.hasFailed()) {
      terminal.printErr(
          "error: no process of the cluster is left. The same command starts it again;"
              + " every write that was answered is on the disks.");
      return ExitCode.FAILED;
    }
    if (!output.json()) {
      terminal.line();
      terminal.line(
          reason + ": transferring leaderships, flushing, stopping. Ctrl-C again ends at once.");
    }
    return ExitCode.DONE;
  }

  /**
   * Raises an existing cluster to the newest feature level. All processes of a local cluster run
   * this release, so compatibility with an older release need not be kept.
   */
  private void finalizeUpgrade(ClusterConfig config, DataDirectory directory, Readiness readiness)
      throws IOException, InterruptedException {
    // An uninitialized directory has format 0.
    boolean isNew =
        config.bootstrap()
            && DataDirectory.formats(config).stream()
                .noneMatch(format -> format >= Levels.FIRST && format < Levels.NEWEST);
    if (isNew || new UpgradeReport(readiness.view()).level() >= Levels.NEWEST) {
      return;
    }
    try (ClusterConnection cluster =
        new ClusterConnection(config, UPGRADE_TIMEOUT, /* stateHash= */ false)) {
      // Raising the level needs a leader of the metadata group and a response from every member of
      // each group, which readiness does not imply. Forcing ignores connected balancers of an
      // earlier release.
      Poller.SYSTEM.until(
          () -> new UpgradeReport(cluster.fetchView()).obstacles(/* force= */ true).isEmpty(),
          UPGRADE_TIMEOUT,
          100);
      ClusterUpgrade.finalizeUpgrade(cluster, /* force= */ true, terminal::progress);
      directory.updateFormatVersion();
      // The readiness probe makes the balancer fetch the new feature level.
      String balancer = config.balancer().advertise().toString();
      Poller.SYSTEM.until(() -> HttpProbe.isReady(balancer), UPGRADE_TIMEOUT, 100);
    } catch (CommandFailure e) {
      terminal.printErr(
          "warning: "
              + e.text()
              + " Later, run: flotilla upgrade finalize"
              + clusterOption.commandSuffix());
    }
  }

  static String formatSeconds(long millis) {
    return String.format(Locale.ROOT, "%.1f s", millis / 1e3);
  }

  private void printExamples(ReadyScreen screen, ClusterConfig config) {
    terminal.line("Try it:");
    for (String request : List.of("SET|greeting|hello", "GET|greeting|", "DELETE|greeting|")) {
      terminal.line(
          "  %s -d key=greeting --data-urlencode 'request=%s' %s/request"
              .formatted(screen.curl(), request, screen.balancerUrl()));
    }
    terminal.line();
    terminal.line(
        terminal.dim(
            "Logs in %s. %s"
                .formatted(
                    config.logDirectory(),
                    options.processes
                        ? "Kill any of these processes; Ctrl-C stops all."
                        : "Ctrl-C stops the cluster.")));
  }

  private void stop(Supervisor supervisor) {
    long startNanos = System.nanoTime();
    boolean clean = supervisor.stop();
    long millis = (System.nanoTime() - startNanos) / 1_000_000;
    LOG.info("event=stopped orderly={} millis={}", clean, millis);
    if (!output.json()) {
      terminal.line(
          "Stopped in %d ms%s"
              .formatted(
                  millis,
                  clean
                      ? "."
                      : "; not everything was flushed in time, the next start replays the log."));
    }
  }

  /** Describes the nodes and groups, counting the etcd and metadata groups too. */
  static String describeLayout(ClusterConfig config) {
    int nodes = config.nodes().size();
    return "%d node%s in %d Raft groups, and a balancer"
        .formatted(nodes, nodes == 1 ? "" : "s", config.groups().size());
  }
}
