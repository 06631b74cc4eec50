package dev.flotilla.launcher.local;

import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.FileOwners;
import dev.flotilla.launcher.cluster.JoiningNode;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.cluster.SupervisorInbox;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.MemoryOption;
import dev.flotilla.launcher.options.SetOption;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterDocument;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.node.HostedGroups;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.server.node.NodeStopReason;
import dev.flotilla.server.node.PrivateDirectory;
import dev.flotilla.server.node.ProcessTerminator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla node}, which runs one node in this process until a signal arrives or
 * the cluster removes or rejects the node.
 */
@Command(
    name = "node",
    description = {
      "Runs one node of a cluster, or a new one.",
      "",
      "On SIGTERM or Ctrl-C, the node transfers its leaderships, flushes and exits. Exit code 70 if its",
      "disk failed or is damaged. If started alongside a running flotilla up, it stops with that",
      "cluster.",
      "",
      "A node that the cluster file does not list registers itself, with the number at the end",
      "of its name as its id. It then takes part in new groups, and takes over replicas of nodes",
      "that are removed. Alongside flotilla up it gets the next free ports, and starts with that",
      "cluster from then on. A node that is removed stops with exit code 0.",
      "",
      "With --join, the node hosts a passive replica until flotilla members add adds it to the",
      "group.",
      "",
      "A node without data waits for the members that have it. For a new cluster, start all",
      "nodes and then run flotilla init once. flotilla up does this automatically."
    },
    footer = {
      "  flotilla node n10 --zone b                   a tenth node alongside flotilla up",
      "  flotilla node n10 --zone b --grpc db10:7001 --cluster cluster.yaml",
      "  flotilla node n10 --join g1                  the same, for group g1",
      "  flotilla members add g1 n10                  then, in another terminal, adds it",
      "  flotilla node n3                             n3 of ./flotilla-data again, after kill -9",
      "  flotilla node n1 --cluster cluster.yaml       n1 of your own cluster file",
      "  flotilla node 0 --cluster config.json         peer 0 of a list of peers",
      "  FLOTILLA_TIMINGS_HEARTBEAT=100ms flotilla node n1 --cluster cluster.yaml"
    })
public final class NodeCommand implements Callable<Integer> {
  private static final long STOP_TIMEOUT_MILLIS = 3_500;

  @Mixin private SetOption set = new SetOption();

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  // Only the shell script that starts the JVM reads this option.
  @SuppressWarnings("UnusedVariable")
  @Mixin
  private MemoryOption memory = new MemoryOption();

  @Parameters(
      paramLabel = "NODE",
      arity = "0..1",
      description = "The node's name, as in n1. The same as --name.")
  private @Nullable String node;

  @Option(names = "--name", paramLabel = "NODE", description = "The node's name.")
  private @Nullable String name;

  @Option(
      names = "--join",
      paramLabel = "GROUP",
      split = ",",
      description = "The groups to join, comma-separated.")
  private List<String> join = new ArrayList<>();

  @Option(
      names = "--grpc",
      defaultValue = "${env:FLOTILLA_NODE_GRPC}",
      paramLabel = "HOST:PORT",
      description =
          "The address at which peers and balancers reach a new node. Default: FLOTILLA_NODE_GRPC, else the next free port.")
  private @Nullable String grpc;

  @Option(
      names = "--http",
      defaultValue = "${env:FLOTILLA_NODE_HTTP}",
      paramLabel = "HOST:PORT",
      description =
          "The address at which a new node serves its status. Default: FLOTILLA_NODE_HTTP, else the next free port, or on a dedicated host the gRPC port plus 1080.")
  private @Nullable String http;

  @Option(
      names = "--listen",
      paramLabel = "HOST",
      defaultValue = "${env:FLOTILLA_NODE_LISTEN}",
      description =
          "A new node's bind address, as in 0.0.0.0. Default: FLOTILLA_NODE_LISTEN, else the host of its addresses.")
  private @Nullable String listen;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      defaultValue = "${env:FLOTILLA_NODE_ZONE}",
      description =
          "The node's failure domain. Groups spread their voters over zones. Default: FLOTILLA_NODE_ZONE, else its previous zone.")
  private @Nullable String zone;

  @Option(
      names = "--enable-chaos",
      description = "Allows partitioning this node through its HTTP port. For demonstrations.")
  private boolean chaos;

  /** Whether {@code flotilla up} started this process as its child. */
  @Option(names = "--supervised", hidden = true)
  private boolean supervised;

  private final Terminal terminal;

  public NodeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Overrides explicitOverrides = set.overrides(List.of());
    String nodeName = resolveName();
    if (isLocal()) {
      // A new node adds itself to the cluster file.
      FileOwners.SYSTEM.checkLocalCluster(clusterOption.directory());
    }
    // Inherit the setting overrides of a running "flotilla up", if there is one.
    Overrides overrides = clusterOption.withRunningOverrides(explicitOverrides);
    ClusterConfig cluster = loadConfig(nodeName, overrides);
    ClusterConfig.Node nodeConfig = findNode(cluster, nodeName);
    SettingWarnings.of(cluster, List.of(nodeConfig)).forEach(terminal::printErr);
    warnAboutIgnoredAddresses(nodeConfig);
    return run(cluster, nodeConfig, overrides);
  }

  /**
   * Warns about address options for a node that the cluster file lists, as the file prevails. Fails
   * if the node would then be open to more machines than was asked for.
   */
  private void warnAboutIgnoredAddresses(ClusterConfig.Node self) {
    if (parseAddress("--grpc", grpc)
        .filter(given -> !given.equals(self.grpc().advertise()))
        .isPresent()) {
      warnIgnored("grpc", self, "grpc");
    }
    if (parseAddress("--http", http)
        .filter(given -> !given.equals(self.http().advertise()))
        .isPresent()) {
      warnIgnored("http", self, "http");
    }
    if (listen != null && !listen.isEmpty() && !listen.equals(self.grpc().listen().host())) {
      if (self.grpc().listen().isWildcard() && !new HostPort(listen, 1).isWildcard()) {
        throw CommandFailure.badConfiguration(
            "--listen (FLOTILLA_NODE_LISTEN) names one address, but the cluster file makes %s listen on all."
                .formatted(self.name()),
            "Change nodes.%1$s.grpc.listen and nodes.%1$s.http.listen instead."
                .formatted(self.name()));
      }
      warnIgnored("listen", self, "grpc.listen");
    }
  }

  private void warnIgnored(String flag, ClusterConfig.Node self, String key) {
    terminal.printErr(
        SettingWarnings.noEffect(
            "--%s (FLOTILLA_NODE_%s)".formatted(flag, flag.toUpperCase(Locale.ROOT)),
            "the cluster file names %1$s; change nodes.%1$s.%2$s instead"
                .formatted(self.name(), key)));
  }

  private String resolveName() {
    String given = node == null ? name : node;
    if (given == null || (node != null && name != null && !node.equals(name))) {
      throw CommandFailure.usage(
          given == null ? "Which node?" : "Is it " + node + " or " + name + "?",
          "As in: flotilla node n1");
    }
    return given;
  }

  private ClusterConfig loadConfig(String nodeName, Overrides overrides)
      throws IOException, InterruptedException {
    JoiningNode joining =
        new JoiningNode(
            nodeName,
            List.copyOf(join),
            parseAddress("--grpc", grpc),
            parseAddress("--http", http),
            Optional.ofNullable(listen).filter(host -> !host.isEmpty()),
            zone == null ? "" : zone);
    ClusterConfig cluster = ClusterYaml.read(clusterOption.configFile(), overrides);
    boolean inFile = cluster.node(nodeName).isPresent();
    // Outside a flotilla up cluster, a name that the file lacks is more likely a typo than a new
    // node. It is accepted only with a join option, or if the node has registered before.
    boolean isNew =
        !inFile
            && cluster.node("n" + nodeName).isEmpty()
            && (isLocal()
                ? ClusterDocument.idOf(nodeName) > 0
                : joining.previousRegistration(cluster).isPresent());
    if (!isNew && !joining.hasJoinOptions()) {
      return cluster;
    }
    return isLocal()
        ? joining.addToClusterFile(new DataDirectory(clusterOption.directory()), overrides)
        : joining.applyTo(cluster);
  }

  private static Optional<HostPort> parseAddress(String option, @Nullable String text) {
    if (text == null || text.isEmpty()) {
      return Optional.empty();
    }
    Optional<HostPort> address = HostPort.parse(text).filter(parsed -> !parsed.isWildcard());
    if (address.isEmpty()) {
      throw CommandFailure.usage(
          option
              + ": expected an address that others can dial, such as 127.0.0.1:7010, found "
              + text,
          "");
    }
    return address;
  }

  private int run(ClusterConfig cluster, ClusterConfig.Node self, Overrides overrides)
      throws IOException, InterruptedException {
    FileOwners.SYSTEM.checkNode(cluster, self);
    Map<String, HostPort> addresses =
        Map.of("grpc", self.grpc().listen(), "http", self.http().listen());
    Preflight.requireTlsIfExposed(cluster, addresses);
    Preflight.awaitAddresses(addresses, Poller.SYSTEM, terminal::printErr);
    Preflight.requireFreePorts(
        addresses,
        "Stop that program, or give %s other addresses in %s."
            .formatted(self.name(), clusterOption.configFile()));
    if (isLocal()) {
      // Create only this node's certificate, so that concurrent starts write different files.
      CertificateDirectory.createLocal(
          cluster, () -> List.of(CertificateNames.of(cluster, self.name())));
    }
    PrivateDirectory.create(self.directory());
    Preflight.requireDiskSpace(self.directory());
    StopSignals signals =
        ServerStartup.begin(
            terminal,
            cluster,
            self.directory(),
            overrides,
            self.name(),
            /* mayLogToStdout= */ true,
            supervised);
    Optional<SupervisorInbox> supervisorInbox =
        ServerStartup.attachToSupervisor(cluster, signals, supervised);
    // The layout may have changed at runtime, so use the copy in the node's directory.
    List<ClusterConfig.Group> groupsWithoutData =
        HostedGroups.withMissingData(
            CurrentLayout.lastKnown(cluster, List.of(self)).config(), self);
    try (NodeResources resources = NodeResources.create(cluster, List.of(self))) {
      NodeInstance instance = start(cluster, self, resources);
      supervisorInbox.ifPresent(inbox -> inbox.announce(self.name()));
      terminal.line(
          "%s of %s serves: grpc %s, http %s, pid %d"
              .formatted(
                  self.name(),
                  cluster.clusterId(),
                  self.grpc().listen(),
                  self.http().listen(),
                  ProcessHandle.current().pid()));
      printJoinAdvice(self);
      printGroupsWithoutData(groupsWithoutData);
      // False means that the cluster removed or rejected the node before any signal arrived.
      if (!signals.awaitOr(instance.stopRequested())) {
        instance.shutdown(STOP_TIMEOUT_MILLIS);
        return exitAfterRemoval(instance.stopRequested().join());
      }
      String reason = signals.await();
      terminal.line(reason + ": " + self.name() + " transfers its leaderships, flushes and stops.");
      instance.shutdown(STOP_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.FAILED;
    }
    return ExitCode.DONE;
  }

  private int exitAfterRemoval(NodeStopReason stopReason) {
    if (!stopReason.removed()) {
      throw CommandFailure.badConfiguration(stopReason.message(), "");
    }
    terminal.line(stopReason.message() + " It has stopped.");
    return ExitCode.DONE;
  }

  private NodeInstance start(
      ClusterConfig cluster, ClusterConfig.Node self, NodeResources resources) throws IOException {
    // The terminator halts the process after a fatal error, such as a failed fsync.
    return new NodeInstance(cluster, self, resources, chaos, new ProcessTerminator(self.name()));
  }

  private void printGroupsWithoutData(List<ClusterConfig.Group> groupsWithoutData) {
    if (!groupsWithoutData.isEmpty()) {
      terminal.line(
          "It has no data of %s and waits for the other members to send it."
              .formatted(ClusterConfig.Group.names(groupsWithoutData, ", ")));
      terminal.line(
          "Is the whole cluster new? Then start its other nodes too, and run once:"
              + " flotilla init"
              + clusterOption.commandSuffix());
    }
  }

  /** Returns whether {@code flotilla up} manages the node's cluster file. */
  private boolean isLocal() {
    return clusterOption
        .file()
        .map(file -> !supervised && DataDirectory.isManaged(file))
        .orElse(true);
  }

  private void printJoinAdvice(ClusterConfig.Node self) {
    for (String group : join) {
      terminal.line("It waits to be added to " + group + ". In another terminal:");
      terminal.line(
          terminal.bold(
              "  flotilla members add %s %s%s"
                  .formatted(group, self.name(), clusterOption.commandSuffix())));
    }
  }

  private ClusterConfig.Node findNode(ClusterConfig cluster, String nodeName) {
    List<String> names = cluster.nodes().stream().map(ClusterConfig.Node::name).toList();
    return cluster
        .node(nodeName)
        // If the cluster file only lists peers, without names, a node goes by its number.
        .or(() -> cluster.node("n" + nodeName))
        .orElseThrow(() ->
            CommandFailure.badConfiguration(
                "%s has no node %s%s."
                    .formatted(
                        clusterOption.configFile(), nodeName, DidYouMean.hint(nodeName, names)),
                "It names %s. For a new node, add --grpc HOST:PORT or --zone ZONE."
                    .formatted(String.join(", ", names))));
  }
}
