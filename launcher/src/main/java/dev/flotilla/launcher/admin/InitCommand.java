package dev.flotilla.launcher.admin;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.cluster.SettingWarnings;
import dev.flotilla.launcher.connect.BootstrapChecks;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.json.Json;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code flotilla init}, which bootstraps the nodes of a new cluster.
 *
 * <p>The nodes of the metadata group are bootstrapped last, and that group's first election needs
 * all of them. So if the metadata group has data, all nodes are bootstrapped and another run
 * changes nothing. If a run is interrupted before that point, the next run completes it.
 */
@Command(
    name = "init",
    description = {
      "Initialises a new cluster. Run it once.",
      "",
      "Start all nodes first; they wait for this command before electing leaders. Running it",
      "again changes nothing. Do not use it after a disk loss: such a node recovers from the",
      "other members. flotilla up needs no init.",
      "",
      "Exit code 5 if a node or leader is missing, 78 if a node belongs to another cluster."
    },
    footer = {
      "  flotilla init --cluster cluster.yaml",
      "  flotilla init --cluster cluster.yaml --timeout 5m      waits longer for nodes to start"
    })
public final class InitCommand implements Callable<Integer> {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "30s",
      converter = OptionConverters.Timeout.class,
      description = "How long to wait for nodes, and then for leaders. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofSeconds(30);

  private final Terminal terminal;

  public InitCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    ClusterConfig config = options.cluster().config();
    SettingWarnings.ofFile(config).forEach(terminal::printErr);
    try (ClusterConnection cluster =
        new ClusterConnection(config, RESPONSE_TIMEOUT, /* stateHash= */ false)) {
      BootstrapChecks nodes =
          new BootstrapChecks(
              config, cluster, terminal, timeout, options.cluster().commandSuffix());
      // Do not wait for all nodes if the cluster is already initialised, because some may be down.
      boolean isNew =
          !BootstrapChecks.isInitialised(
              config,
              nodes.awaitNodes("init", view -> BootstrapChecks.isInitialised(config, view)));
      if (isNew) {
        nodes.requireSameClusterFile();
        ClusterView view = cluster.fetchView();
        requireNoRestore(view);
        mixedReleasesWarning(view).ifPresent(terminal::printErr);
        requireNoDataElsewhere(config, view);
        terminal.setInterruptNotice(
            "Groups that are founded go on starting. Repeat the command to finish.");
        bootstrap(config, cluster);
      }
      // Wait even if the cluster seems initialised. A single node with data of an earlier cluster
      // gives that impression, so the empty nodes were not bootstrapped above and never elect a
      // leader. Waiting makes the command fail instead of reporting success.
      awaitLeaders(nodes, isNew);
      if (isNew) {
        // Wait until every node has read the layout from the metadata group.
        nodes.awaitLayout(
            new UpgradeReport(cluster.fetchView()).commonLevel(),
            "See: flotilla status" + options.cluster().commandSuffix());
      }
      String message =
          isNew
              ? "Cluster %s is initialised: %d nodes, groups %s."
                  .formatted(
                      config.clusterId(), config.nodes().size(), Group.names(config.groups(), " "))
              : "Cluster %s is already initialised; nothing was changed."
                  .formatted(config.clusterId());
      options.print(
          terminal, Json.object("cluster", config.clusterId(), "changed", isNew), message);
      return ExitCode.DONE;
    }
  }

  /**
   * Returns a warning if the nodes run different releases. The cluster then gets the feature level
   * of the oldest.
   */
  static Optional<String> mixedReleasesWarning(ClusterView view) {
    List<String> releases =
        view.nodes().stream()
            .filter(ClusterView.Node::answers)
            .map(node -> Levels.release(node.status().getNewestLevel()))
            .distinct()
            .sorted()
            .toList();
    return releases.size() < 2
        ? Optional.empty()
        : Optional.of(
            "warning: the nodes run the releases %s. The cluster gets only the features of the oldest, until you upgrade it and run flotilla upgrade finalize."
                .formatted(String.join(" and ", releases)));
  }

  /**
   * Fails if a restore has started on any node, which then reports a non-zero generation.
   * Bootstrapping would create empty groups alongside the restored ones.
   */
  static void requireNoRestore(ClusterView view) {
    if (view.nodes().stream().anyMatch(node -> node.status().getGeneration() != 0)) {
      throw BootstrapChecks.preconditionFailed(
          "a restore has started on these nodes.",
          "Repeat flotilla restore to finish it, or start the nodes again with empty folders.");
    }
  }

  private static void requireNoDataElsewhere(ClusterConfig config, ClusterView view) {
    Optional<String> group = groupHeldOnlyByLaterMembers(config, view);
    if (group.isPresent()) {
      throw BootstrapChecks.preconditionFailed(
          "The group " + group.get() + " has data, but its initial members have lost theirs.",
          "Its current members have the data: flotilla members add %s NODE gives it to the others."
              .formatted(group.get()));
    }
  }

  /**
   * Finds a group whose initial members have all lost their data while later members still have it.
   * Bootstrapping the initial members would cause a split brain (hazard H50 in {@code
   * docs/internals/hazards.md}). This cannot happen while one initial member still has its data.
   */
  static Optional<String> groupHeldOnlyByLaterMembers(ClusterConfig config, ClusterView view) {
    return config.groups().stream()
        .filter(group -> view.group(group.id()).filter(g -> g.commitIndex() > 0).isPresent())
        .filter(group ->
            group.nodes().stream().noneMatch(node -> hasMembership(view, node, group.id())))
        .map(Group::name)
        .findFirst();
  }

  private static boolean hasMembership(ClusterView view, int node, int group) {
    return view.node(node).stream()
        .flatMap(found -> found.status().getReplicasList().stream())
        .anyMatch(replica -> replica.getGroup() == group && replica.getMembersCount() > 0);
  }

  private void bootstrap(ClusterConfig config, ClusterConnection cluster) {
    List<Integer> metaNodes = config.meta().nodes();
    List<ClusterConfig.Node> order =
        config.nodes().stream()
            .sorted(Comparator.comparing(node -> metaNodes.contains(node.id())))
            .toList();
    for (ClusterConfig.Node node : order) {
      Deadline deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
      Optional<String> problem = cluster.admin().bootstrap(node.grpcAddress(), deadline).join();
      if (problem.isPresent()) {
        throw CommandFailure.noQuorum(
            "Some nodes are initialised, but not %s: %s.".formatted(node.name(), problem.get()),
            "When that node is running, repeat the command to continue.");
      }
    }
  }

  private void awaitLeaders(BootstrapChecks nodes, boolean isNew) throws InterruptedException {
    List<String> leaderless = nodes.awaitLeaders();
    if (!leaderless.isEmpty()) {
      throw CommandFailure.noQuorum(
          (isNew
                  ? "All nodes are initialised, but there is no leader yet of "
                  : "The cluster is already initialised; nothing was changed. But there is no leader of ")
              + String.join(", ", leaderless)
              + ".",
          "See: flotilla status" + options.cluster().commandSuffix());
    }
  }
}
