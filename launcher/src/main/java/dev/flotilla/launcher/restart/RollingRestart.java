package dev.flotilla.launcher.restart;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.restart.RestartPermit;
import dev.flotilla.control.restart.RestartRule;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.control.v1.Restart;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Restarts nodes one at a time under the restart permit, and aborts if one does not catch up. */
final class RollingRestart {
  /** Stops a node's process and starts a new one, without having to wait for either step. */
  interface Restarter {
    /**
     * Triggers the restart of a node.
     *
     * @param onPoll a callback that must be run at least every few seconds, to renew the permit
     * @throws CommandFailure if the restart has failed and is no longer in progress
     */
    void restart(Node node, Runnable onPoll) throws InterruptedException;

    /** Returns whether restarting one node is known to stop the other node too. */
    default boolean alsoStops(Node restarted, Node other) {
      return false;
    }
  }

  /** How long the permit remains valid without renewal, as after this process is killed. */
  private static final Duration PERMIT_TTL = Duration.ofMinutes(1);

  private final RestartSteps.Cluster cluster;
  private final RestartSteps steps;
  private final Poller poller;
  private final Terminal terminal;

  RollingRestart(
      RestartSteps.Cluster cluster, RestartSteps steps, Poller poller, Terminal terminal) {
    this.cluster = cluster;
    this.steps = steps;
    this.poller = poller;
    this.terminal = terminal;
  }

  /**
   * Returns the nodes in restart order. Nodes that are down come first, because stopping another
   * could cost a group its quorum. Leaders come last, so that leadership moves less often.
   *
   * @param names the nodes to restart, or none for all. All nodes must then be responsive, so that
   *     a node that was stopped on purpose is not started by accident
   */
  List<Node> restartOrder(List<String> names) {
    ClusterView view = cluster.view();
    List<Node> nodes =
        names.isEmpty()
            ? view.nodes().stream().filter(node -> node.answers() || isMember(node, view)).toList()
            : names.stream().distinct().map(name -> RestartSteps.findNode(view, name)).toList();
    List<Node> unresponsive = nodes.stream().filter(node -> !node.answers()).toList();
    if (names.isEmpty() && !unresponsive.isEmpty()) {
      throw CommandFailure.noQuorum(
          "No answer from " + names(unresponsive) + ".",
          "Nothing was restarted. See flotilla status, or name the nodes to restart with --nodes.");
    }
    nodes.forEach(node -> steps.requireQuorumWithout(view, node));
    RestartRule rule = new RestartRule(view);
    return nodes.stream()
        .sorted(
            Comparator.comparing(Node::answers)
                .thenComparingInt(node -> rule.groupsLedBy(node.id()).size()))
        .toList();
  }

  private static boolean isMember(Node node, ClusterView view) {
    return view.groups().stream().anyMatch(group -> group.member(node.id()).isPresent());
  }

  /** Fails if the restarter would stop more than one voter of any group simultaneously. */
  void requireMajorities(List<Node> nodes, Restarter restarter) {
    ClusterView view = cluster.view();
    for (Node node : nodes) {
      for (ClusterView.Group group : view.groups()) {
        List<String> stopped =
            group.voters().stream()
                .map(ClusterView.Member::node)
                .filter(voter -> restarter.alsoStops(node, voter))
                .map(Node::name)
                .sorted()
                .toList();
        if (stopped.size() > 1) {
          throw CommandFailure.usage(
              "The command of --exec is the same for %s, so it would stop %d of the %d voters of %s at once."
                  .formatted(
                      String.join(", ", stopped),
                      stopped.size(),
                      group.voters().size(),
                      group.name()),
              "Nothing was restarted. Give a command that restarts only {node}.");
        }
      }
      colocatedNodes(view, node, restarter)
          .forEach(other -> steps.requireQuorumWithout(view, other));
    }
  }

  /** Returns the other nodes that stop when the given node is restarted. */
  private static List<Node> colocatedNodes(ClusterView view, Node node, Restarter restarter) {
    return view.nodes().stream()
        .filter(other -> other.id() != node.id() && restarter.alsoStops(node, other))
        .toList();
  }

  /** Restarts the nodes in order, letting each JVM warm up before the next node is stopped. */
  void run(List<Node> nodes, Restarter restarter, Duration warmUp) throws InterruptedException {
    requireMajorities(nodes, restarter);
    for (int done = 0; done < nodes.size(); done++) {
      String resumeAdvice =
          "To go on from here, add: --nodes " + names(nodes.subList(done, nodes.size()));
      terminal.setInterruptNotice(
          "No further node is restarted, but %s may be down; see flotilla status. %s"
              .formatted(nodes.get(done).name(), resumeAdvice));
      try {
        restart(nodes.get(done), restarter, warmUp);
      } catch (CommandFailure e) {
        throw new CommandFailure(
            e.exitCode(), e.text(), (e.advice() + " " + resumeAdvice).strip(), e);
      }
    }
    terminal.line(
        nodes.size() == 1
            ? "The node is restarted."
            : "All %d nodes are restarted.".formatted(nodes.size()));
  }

  private void restart(Node node, Restarter restarter, Duration warmUp)
      throws InterruptedException {
    steps.awaitColocated(node, colocatedNodes(cluster.view(), node, restarter));
    Restart restart = steps.begin(node, PERMIT_TTL);
    long startNanos = poller.nanoTime();
    PermitRenewal renewal = new PermitRenewal(restart);
    try {
      terminal.progress("restarting " + node.name());
      restarter.restart(node, renewal);
      steps.awaitCaughtUp(node, restart, renewal);
    } catch (CommandFailure e) {
      // Releasing the permit is safe, because RestartRule prevents other nodes from stopping while
      // their quorum depends on this one. A failure is ignored, because the permit expires.
      var _ =
          RestartSteps.catchMetaFailure(() -> {
            cluster.permit().release(restart);
            return List.of();
          });
      throw e;
    }
    double seconds = (poller.nanoTime() - startNanos) / 1e9;
    String version =
        cluster.view().node(node.id()).map(current -> current.status().getVersion()).orElse("");
    terminal.line(
        String.format(Locale.ROOT, "%s restarted and caught up in %.1f s", node.name(), seconds)
            + (version.equals(node.status().getVersion()) ? "" : ", now with version " + version));
    poller.until(
        () -> {
          renewal.run();
          return renewal.permitLost;
        },
        warmUp,
        RestartSteps.POLL_MILLIS);
    if (renewal.permitLost) {
      throw CommandFailure.failed("The restart was cancelled from elsewhere.", "");
    }
    steps.release(restart);
  }

  private static String names(List<Node> nodes) {
    return nodes.stream().map(Node::name).collect(Collectors.joining(","));
  }

  /** A callback that renews the permit whenever the renewal interval has elapsed. */
  private final class PermitRenewal implements Runnable {
    private final Restart restart;
    private long lastNanos = poller.nanoTime();
    private boolean permitLost;

    PermitRenewal(Restart restart) {
      this.restart = restart;
    }

    @Override
    public void run() {
      if (!permitLost
          && poller.nanoTime() - lastNanos >= RestartPermit.RENEWAL_INTERVAL.toNanos()) {
        var _ =
            RestartSteps.catchMetaFailure(() -> {
              permitLost = !cluster.permit().renew(restart, PERMIT_TTL);
              return List.of();
            });
        lastNanos = poller.nanoTime();
      }
    }
  }
}
