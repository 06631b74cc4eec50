package dev.flotilla.launcher.connect;

import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.control.secret.SecretException;
import dev.flotilla.control.secret.SecretServers;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Group;
import dev.flotilla.server.layout.FileLayout;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The checks and waits that {@code flotilla init} and {@code flotilla restore} perform before and
 * after they bootstrap the groups of a cluster file.
 *
 * @param timeout the timeout of each wait
 * @param clusterArgument the option that selects this cluster, to append to suggested commands
 */
public record BootstrapChecks(
    ClusterConfig config,
    ClusterConnection cluster,
    Terminal terminal,
    Duration timeout,
    String clusterArgument) {

  private static final long POLL_MILLIS = 100;
  private static final String SAME_FILE_ADVICE = "Give all nodes the same cluster file.";

  /**
   * Waits until all nodes respond, or until a partial view satisfies {@code isSufficient}, and
   * returns the last view. {@code command} names the running command in the error message.
   */
  public ClusterView awaitNodes(String command, Predicate<ClusterView> isSufficient)
      throws InterruptedException {
    ClusterView last =
        Poller.SYSTEM.poll(
            cluster::fetchView,
            view -> noneLeft("waiting for ", unresponsiveNodes(view)) || isSufficient.test(view),
            timeout,
            POLL_MILLIS);
    List<String> missing = unresponsiveNodes(last);
    if (!missing.isEmpty() && !isSufficient.test(last)) {
      throw CommandFailure.noQuorum(
          "Nothing was changed: %s needs all nodes running, and there is no answer from %s."
              .formatted(command, String.join(", ", missing)),
          advice(last));
    }
    return last;
  }

  /** Says why the nodes cannot be reached or, if that is unknown, how to start them. */
  private String advice(ClusterView view) {
    Installation installation = cluster.installation();
    List<String> causes =
        view.nodes().stream()
            .filter(node -> node.connectFailure().isPresent())
            .map(node -> node.name() + " " + node.problem() + ".")
            .toList();
    if (!causes.isEmpty()) {
      return String.join(" ", causes) + " See: flotilla status" + clusterArgument;
    }
    return config.nodes().stream()
        .filter(node -> view.node(node.id()).filter(ClusterView.Node::answers).isEmpty())
        .map(node -> installation.startNode(node.name(), node.grpcAddress()))
        .map(command -> command + (command.startsWith("flotilla ") ? clusterArgument : ""))
        .collect(Collectors.joining("\n         ", "Start them, and try again:\n         ", ""));
  }

  public static boolean isInitialised(ClusterConfig config, ClusterView view) {
    return view.group(config.meta().id()).filter(group -> group.commitIndex() > 0).isPresent();
  }

  /** Waits for all groups to elect leaders, and returns those that have none at the timeout. */
  public List<String> awaitLeaders() throws InterruptedException {
    return Poller.SYSTEM.poll(
        () -> leaderless(cluster.config(), cluster.fetchView()),
        groups -> noneLeft("waiting for leaders of ", groups),
        timeout,
        POLL_MILLIS);
  }

  /**
   * Waits until all responding nodes have read the layout from the metadata group and report the
   * given feature level. Until then, a node sends clients the layout from its cluster file, which
   * has no level. Fails with the given advice on timeout.
   */
  public void awaitLayout(int level, String advice) throws InterruptedException {
    List<String> lagging =
        Poller.SYSTEM.poll(
            () ->
                cluster.fetchView().nodes().stream()
                    .filter(node -> node.answers() && node.status().getLevel() < level)
                    .map(ClusterView.Node::name)
                    .toList(),
            nodes -> noneLeft("waiting for the layout on ", nodes),
            timeout,
            POLL_MILLIS);
    if (!lagging.isEmpty()) {
      throw CommandFailure.noQuorum(
          "All groups have a leader, but the cluster's layout has not reached %s."
              .formatted(String.join(", ", lagging)),
          advice);
    }
  }

  /** Shows the remaining names as progress, and returns whether none remain. */
  private boolean noneLeft(String prefix, List<String> names) {
    terminal.progress(prefix + String.join(", ", names));
    return names.isEmpty();
  }

  private static List<String> leaderless(ClusterConfig current, ClusterView view) {
    return current.groups().stream()
        .filter(group -> view.group(group.id()).filter(ClusterView.Group::acceptsWrites).isEmpty())
        .map(Group::name)
        .toList();
  }

  private List<String> unresponsiveNodes(ClusterView view) {
    return config.nodes().stream()
        .filter(node -> view.node(node.id()).filter(ClusterView.Node::answers).isEmpty())
        .map(node -> node.name() + " (" + node.grpc().advertise() + ")")
        .toList();
  }

  /**
   * Fails unless all nodes report the same cluster id, slots and groups as this command's cluster
   * file. With different files, two nodes could bootstrap the same group independently.
   */
  public void requireSameClusterFile() {
    Layout expected = FileLayout.of(config);
    List<String> addresses = List.copyOf(config.grpcAddresses().values());
    try (LayoutSources sources = new LayoutSources(addresses, cluster.network(), null)) {
      for (int i = 0; i < addresses.size(); i++) {
        Layout actual = Layout.of(sources.all().get(i).fetch(timeout).join());
        String node = config.nodes().get(i).name() + " (" + addresses.get(i) + ")";
        if (!actual.clusterId().equals(expected.clusterId())) {
          throw preconditionFailed(
              "%s belongs to the cluster %s, not to %s."
                  .formatted(node, actual.clusterId(), expected.clusterId()),
              SAME_FILE_ADVICE);
        }
        if (!actual.slots().owners().equals(expected.slots().owners())
            || !placement(actual).equals(placement(expected))) {
          throw preconditionFailed(
              node + " runs with another cluster file: the groups or their members differ.",
              SAME_FILE_ADVICE);
        }
      }
    } catch (CompletionException e) {
      throw CommandFailure.noQuorum(
          "Nothing was changed: a node stopped answering (" + Failures.describe(e) + ").",
          "Try again.");
    }
  }

  /** Without TLS, fails unless all servers have the secret that access control needs. */
  public void requireSameSecret() {
    SecretServers servers = cluster.secretServers();
    try {
      if (servers != null) {
        servers.requireEverywhere(
            config.nodes().stream()
                .collect(
                    Collectors.toMap(ClusterConfig.Node::name, ClusterConfig.Node::grpcAddress)));
      }
    } catch (SecretException e) {
      throw preconditionFailed(
          "the cluster will have access control.", String.valueOf(e.getMessage()));
    }
  }

  /** Returns the groups and their members' ids. Addresses may differ between cluster files. */
  private static Set<List<Object>> placement(Layout layout) {
    return layout.groups().stream()
        .map(group -> {
          List<Integer> nodes = group.members().stream().map(GroupView.Member::node).toList();
          return List.<Object>of(group.id(), group.name(), group.kind(), nodes);
        })
        .collect(Collectors.toSet());
  }

  public static CommandFailure preconditionFailed(String reason, String advice) {
    return CommandFailure.badConfiguration("Nothing was changed: " + reason, advice);
  }
}
