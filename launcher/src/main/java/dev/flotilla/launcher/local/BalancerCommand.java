package dev.flotilla.launcher.local;

import dev.flotilla.balancer.redis.RedisOptions;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.FileOwners;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.cluster.SupervisorInbox;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.MemoryOption;
import dev.flotilla.launcher.options.SetOption;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla balancer}, which runs one balancer in this process. */
@Command(
    name = "balancer",
    description = {
      "Runs a balancer for a cluster file until SIGTERM or Ctrl-C.",
      "Balancers are stateless, so you can run any number of them.",
      "If started alongside a running flotilla up, it stops with that cluster."
    },
    footer = {
      "  flotilla balancer --cluster cluster.yaml",
      "  flotilla balancer b2 --cluster cluster.yaml",
      "  flotilla balancer --cluster cluster.yaml --set balancer.http=0.0.0.0:9090 --set balancer.etcd="
    })
public final class BalancerCommand implements Callable<Integer> {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description =
          "The balancer's name. Default: the setting balancer.name, or else the one that the cluster file lists for this machine.")
  private @Nullable String name;

  @Mixin private SetOption set = new SetOption();

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  // Only the shell script that starts the JVM reads this option.
  @SuppressWarnings("UnusedVariable")
  @Mixin
  private MemoryOption memory = new MemoryOption();

  @Option(
      names = "--enable-chaos",
      description =
          "Lets the dashboard inject faults into nodes of the local cluster in the data directory. Anyone who can reach this balancer can then do so.")
  private boolean chaos;

  @Option(
      names = "--grafana",
      paramLabel = "URL",
      description = "Grafana's URL, for a link in the dashboard.")
  private @Nullable String grafana;

  /** Whether this process is a child of {@code flotilla up}, the supervisor of a local cluster. */
  @Option(names = "--supervised", hidden = true)
  private boolean supervised;

  private final Terminal terminal;

  public BalancerCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Runs the balancer, with the overrides of {@code flotilla up} if that runs this cluster. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    ConfiguredBalancers.Selection selection =
        select(clusterOption.withRunningOverrides(set.overrides()));
    Overrides overrides = selection.overrides();
    ClusterConfig cluster = selection.config();
    String log = logName(cluster.balancer());
    FileOwners.SYSTEM.checkBalancer(cluster, log);
    SettingWarnings.ofBalancer(cluster).forEach(terminal::printErr);
    HostPort listen = cluster.balancer().listen();
    Preflight.requireTlsIfExposed(cluster, Map.of("balancer http", listen));
    // At boot, the network interface may not be up yet.
    Preflight.awaitAddresses(Map.of("balancer http", listen), Poller.SYSTEM, terminal::printErr);
    Preflight.requireFreePorts(
        Map.of("balancer http", listen),
        "Stop that program, or choose another address with --set balancer.http=HOST:PORT.");
    for (Map.Entry<String, ClusterConfig.Namespace> port : cluster.etcdPorts().entrySet()) {
      String key = port.getKey();
      Map<String, HostPort> address = Map.of(key, port.getValue().etcd().listen());
      Preflight.requireTlsIfExposed(cluster, address);
      Preflight.awaitAddresses(address, Poller.SYSTEM, terminal::printErr);
      Preflight.requireFreePorts(
          address,
          "Choose another address with --set "
              + key
              + "=HOST:PORT"
              + (key.equals("balancer.etcd") ? ", or none with --set balancer.etcd=" : "."));
    }
    cluster = withRedis(cluster, overrides);
    StopSignals signals =
        ServerStartup.begin(
            terminal,
            cluster,
            cluster.logDirectory(),
            overrides,
            log,
            /* mayLogToStdout= */ true,
            supervised);
    // A manually started balancer registers with a running "flotilla up", and stops with it.
    Optional<SupervisorInbox> supervisorInbox =
        ServerStartup.attachToSupervisor(cluster, signals, supervised);
    ServerStartup.warnAboutTraceSettings(terminal);
    try (BalancerInstance _ = BalancerInstance.start(cluster, dashboardFeatures(), null)) {
      // Sends the supervisor this process's id and the name of its log.
      supervisorInbox.ifPresent(inbox -> inbox.announce(log));
      terminal.line(
          "balancer of %s serves http on %s, pid %d"
              .formatted(cluster.clusterId(), listen, ProcessHandle.current().pid()));
      LocalRedisPort.listenAddresses(cluster)
          .forEach((key, address) -> terminal.line(describe(key, address)));
      terminal.line(signals.await() + ": the balancer finishes requests in flight and stops.");
    }
    return ExitCode.DONE;
  }

  /** Returns the configuration of the cluster file's balancer that this process runs. */
  private ConfiguredBalancers.Selection select(Overrides overrides) {
    if (supervised) {
      return new ConfiguredBalancers.Selection(
          ConfiguredBalancers.withDefaultName(clusterOption.config(overrides)),
          overrides,
          List.of());
    }
    ConfiguredBalancers.Selection selection =
        ConfiguredBalancers.select(
            clusterOption::config, name, overrides, host -> Preflight.canBind(host, 0));
    ClusterConfig config = selection.config();
    selection
        .ignoredPorts()
        .forEach(key ->
            terminal.printErr(
                "warning: balancer.%s has no effect on a listed balancer; set balancers.%s.%s"
                    .formatted(key, config.balancer().name(), key)));
    if (config.balancer().redisSentinel() == null
        && (config.balancer().sentinelAnonymous()
            || !config.balancer().sentinelMasters().isEmpty())) {
      terminal.printErr(
          "warning: the Sentinel settings have no effect, because this balancer has no redis-sentinel port");
    }
    return selection;
  }

  /**
   * Returns the name of this balancer's log. Several balancers may share a log directory, so only
   * the cluster file's default balancer uses the plain name {@code balancer}.
   */
  private String logName(ClusterConfig.Balancer self) {
    if (self.name() != null && !supervised) {
      return "balancer-" + self.name();
    }
    return self.listen().equals(clusterOption.config(Overrides.none()).balancer().listen())
        ? "balancer"
        : "balancer-" + self.listen().port();
  }

  private static String describe(String key, HostPort address) {
    return switch (key) {
      case LocalRedisPort.SETTING -> "It serves Redis's clients on %s.".formatted(address);
      case "balancer.redis-sentinel" -> "It answers as a Redis Sentinel on %s.".formatted(address);
      default ->
          "It serves Redis's clients on %s, where %s."
              .formatted(address, RedisOptions.STALE_READS_NOTICE);
    };
  }

  /**
   * Checks the Redis ports and returns the configuration to run with. Only the balancers of a
   * {@code flotilla up} cluster open a Redis port that is not explicitly configured.
   */
  private ClusterConfig withRedis(ClusterConfig cluster, Overrides overrides)
      throws InterruptedException {
    Preflight.requireTlsIfExposed(cluster, LocalRedisPort.listenAddresses(cluster));
    Preflight.awaitAddresses(
        LocalRedisPort.listenAddresses(cluster), Poller.SYSTEM, terminal::printErr);
    if (!DataDirectory.isManaged(clusterOption.configFile())) {
      LocalRedisPort.requireFree(cluster);
      return cluster;
    }
    LocalRedisPort redis = LocalRedisPort.choose(cluster, overrides);
    if (redis.problem() != null) {
      terminal.printErr("warning: the Redis port: " + redis.problem());
    }
    return redis.config();
  }

  private BalancerInstance.DashboardOptions dashboardFeatures() {
    return new BalancerInstance.DashboardOptions(
        chaos ? new LocalCluster(clusterOption.directory()) : null,
        grafana,
        clusterOption.location());
  }
}
