package dev.flotilla.launcher.admin;

import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.ClusterConnection;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.DurationConverter;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.FileLayout;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code flotilla init}: bootstraps the nodes of a new cluster.
 *
 * <p>The nodes of the group {@code meta} are bootstrapped last, and its first election needs all of
 * them. So if {@code meta} has data, all nodes are bootstrapped and another run changes nothing. If
 * a run is interrupted before that point, the next run completes it.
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
      "  flotilla init --cluster cluster.yaml --timeout 5m      waits longer for nodes that start"
    })
public final class InitCommand implements Callable<Integer> {
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);
  private static final long PAUSE_MILLIS = 100;
  private static final String SAME_FILE_ADVICE = "Give all nodes the same cluster file.";

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "30s",
      converter = DurationConverter.class,
      description = "How long to wait for nodes, and then for leaders. Default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofSeconds(30);

  private final Terminal terminal;

  public InitCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    ClusterConfig config = options.cluster().config();
    try (ClusterConnection cluster = new ClusterConnection(config, ANSWER_TIMEOUT, false)) {
      boolean isNew = !awaitNodes(config, cluster);
      if (isNew) {
        requireSameClusterFile(config, cluster);
        requireNoDataElsewhere(config, cluster.fetchView());
        bootstrap(config, cluster);
      }
      // Wait even if the cluster seems initialised: one node may have data of an earlier cluster,
      // and then the empty nodes never elect a leader.
      awaitLeaders(cluster, isNew);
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
   * Waits until all nodes answer.
   *
   * @return whether the cluster is already initialised; in that case some nodes may be down
   */
  private boolean awaitNodes(ClusterConfig config, ClusterConnection cluster)
      throws InterruptedException {
    ClusterView last =
        Poller.SYSTEM.poll(
            cluster::fetchView,
            view -> noneLeft("waiting for ", missing(config, view)) || isInitialised(config, view),
            timeout,
            PAUSE_MILLIS);
    if (isInitialised(config, last)) {
      return true;
    }
    List<String> missing = missing(config, last);
    if (!missing.isEmpty()) {
      throw CommandFailure.noQuorum(
          "Nothing was changed: init needs all nodes running, and there is no answer from %s."
              .formatted(String.join(", ", missing)),
          "Start them with: flotilla node NAME%s; then try again."
              .formatted(options.cluster().argument()));
    }
    return false;
  }

  /** Shows the remaining names as progress, and returns whether none remain. */
  private boolean noneLeft(String prefix, List<String> names) {
    terminal.progress(prefix + String.join(", ", names));
    return names.isEmpty();
  }

  private static List<String> leaderless(ClusterConfig config, ClusterView view) {
    return config.groups().stream()
        .filter(group -> view.group(group.id()).filter(ClusterView.Group::takesWrites).isEmpty())
        .map(Group::name)
        .toList();
  }

  private static List<String> missing(ClusterConfig config, ClusterView view) {
    return config.nodes().stream()
        .filter(node -> view.node(node.id()).filter(ClusterView.Node::answers).isEmpty())
        .map(node -> node.name() + " (" + node.grpc().advertise() + ")")
        .toList();
  }

  private static boolean isInitialised(ClusterConfig config, ClusterView view) {
    return view.group(config.meta().id()).filter(group -> group.commitIndex() > 0).isPresent();
  }

  /** With different cluster files, two nodes could bootstrap the same group independently. */
  private void requireSameClusterFile(ClusterConfig config, ClusterConnection cluster) {
    Layout ours = FileLayout.of(config);
    List<String> addresses = List.copyOf(config.grpcAddresses().values());
    try (LayoutSources sources = new LayoutSources(addresses, cluster.network(), null)) {
      for (int i = 0; i < addresses.size(); i++) {
        Layout theirs = Layout.of(sources.all().get(i).ask(timeout).join());
        String node = config.nodes().get(i).name() + " (" + addresses.get(i) + ")";
        if (!theirs.clusterId().equals(ours.clusterId())) {
          throw refused(
              "%s belongs to the cluster %s, not to %s."
                  .formatted(node, theirs.clusterId(), ours.clusterId()),
              SAME_FILE_ADVICE);
        }
        if (!theirs.slots().owners().equals(ours.slots().owners())
            || !placement(theirs).equals(placement(ours))) {
          throw refused(
              node + " runs with another cluster file: the groups or their members differ.",
              SAME_FILE_ADVICE);
        }
      }
    } catch (CompletionException e) {
      throw CommandFailure.noQuorum(
          "Nothing was changed: a node stopped answering (" + e.getMessage() + ").", "Try again.");
    }
  }

  private static void requireNoDataElsewhere(ClusterConfig config, ClusterView view) {
    Optional<String> group = groupHeldOnlyByLaterMembers(config, view);
    if (group.isPresent()) {
      throw refused(
          "The group " + group.get() + " has data, but its initial members have lost theirs.",
          "Its current members have the data: flotilla members add %s NODE gives it to the others."
              .formatted(group.get()));
    }
  }

  private static CommandFailure refused(String why, String advice) {
    return CommandFailure.badConfiguration("Nothing was changed: " + why, advice);
  }

  /**
   * Finds a group whose initial members have all lost their data while later members still have it.
   * Bootstrapping the initial members would create a second copy of the group with its own leader
   * (H50). That cannot happen while one initial member still has its data.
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

  /** The groups and the ids of their members. Addresses may differ between cluster files. */
  private static Set<List<Object>> placement(Layout layout) {
    return layout.groups().stream()
        .map(group -> {
          List<Integer> nodes = group.members().stream().map(GroupView.Member::node).toList();
          return List.<Object>of(group.id(), group.name(), group.kind(), nodes);
        })
        .collect(Collectors.toSet());
  }

  private void bootstrap(ClusterConfig config, ClusterConnection cluster) {
    List<Integer> last = config.meta().nodes();
    List<ClusterConfig.Node> order =
        config.nodes().stream()
            .sorted(Comparator.comparing(node -> last.contains(node.id())))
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

  private void awaitLeaders(ClusterConnection cluster, boolean isNew) throws InterruptedException {
    List<String> without =
        Poller.SYSTEM.poll(
            () -> leaderless(cluster.config(), cluster.fetchView()),
            groups -> noneLeft("waiting for leaders of ", groups),
            timeout,
            PAUSE_MILLIS);
    if (!without.isEmpty()) {
      throw CommandFailure.noQuorum(
          (isNew
                  ? "All nodes are initialised, but there is no leader yet of "
                  : "The cluster is already initialised; nothing was changed. But there is no leader of ")
              + String.join(", ", without)
              + ".",
          "See: flotilla status" + options.cluster().argument());
    }
  }
}
