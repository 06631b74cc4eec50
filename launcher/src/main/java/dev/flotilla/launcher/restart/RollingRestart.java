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

/** Restarts nodes one after the other, and stops at the first that does not come back. */
final class RollingRestart {
  /** Ends a node's process and has another started. It need not wait for either. */
  interface Restarter {
    /**
     * @param meanwhile must be called at least every few seconds
     * @throws CommandFailure when it failed, and is not under way any more
     */
    void restart(Node node, Runnable meanwhile) throws InterruptedException;
  }

  /** How long the permit outlives this process, if it is killed. */
  private static final Duration VALIDITY = Duration.ofMinutes(1);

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
   * The nodes in the order of their restarts. Those that are down come first, because the others
   * may have to wait for them. Leaders come last, so that leadership moves less often.
   *
   * @param names empty = all, which must then answer: a node may be down on purpose
   */
  List<Node> order(List<String> names) {
    ClusterView view = cluster.view();
    List<Node> nodes =
        names.isEmpty()
            ? view.nodes().stream().filter(node -> node.answers() || isMember(node, view)).toList()
            : names.stream().distinct().map(name -> RestartSteps.find(view, name)).toList();
    List<Node> silent = nodes.stream().filter(node -> !node.answers()).toList();
    if (names.isEmpty() && !silent.isEmpty()) {
      throw CommandFailure.noQuorum(
          "No answer from " + names(silent) + ".",
          "Nothing was restarted. See flotilla status, or name the nodes to restart with --nodes.");
    }
    nodes.forEach(node -> steps.requireSpare(view, node));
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

  void run(List<Node> nodes, Restarter restarter, Duration warmUp) throws InterruptedException {
    for (int done = 0; done < nodes.size(); done++) {
      try {
        restart(nodes.get(done), restarter, warmUp);
      } catch (CommandFailure e) {
        String rest =
            "To go on from here, add: --nodes " + names(nodes.subList(done, nodes.size()));
        throw new CommandFailure(e.exitCode(), e.text(), (e.advice() + " " + rest).strip(), e);
      }
    }
    terminal.line(
        nodes.size() == 1
            ? "The node is restarted."
            : "All %d nodes are restarted.".formatted(nodes.size()));
  }

  private void restart(Node node, Restarter restarter, Duration warmUp)
      throws InterruptedException {
    Restart restart = steps.begin(node, VALIDITY);
    long startNanos = poller.nanoTime();
    Renewal renewal = new Renewal(restart);
    try {
      terminal.progress("restarting " + node.name());
      restarter.restart(node, renewal);
      steps.awaitReturn(node, restart, renewal);
    } catch (CommandFailure e) {
      // The rule keeps other nodes from stopping while this one is missed. One attempt is enough,
      // because the permit expires.
      var _ =
          RestartSteps.orTrouble(() -> {
            cluster.permit().release(restart);
            return List.of();
          });
      throw e;
    }
    double seconds = (poller.nanoTime() - startNanos) / 1e9;
    String version =
        cluster.view().node(node.id()).map(now -> now.status().getVersion()).orElse("");
    terminal.line(
        String.format(Locale.ROOT, "%s restarted and caught up in %.1f s", node.name(), seconds)
            + (version.equals(node.status().getVersion()) ? "" : ", now with version " + version));
    poller.until(
        () -> {
          renewal.run();
          return renewal.lost;
        },
        warmUp,
        RestartSteps.POLL_MILLIS);
    if (renewal.lost) {
      throw CommandFailure.failed("The restart was cancelled from elsewhere.", "");
    }
    steps.release(restart);
  }

  private static String names(List<Node> nodes) {
    return nodes.stream().map(Node::name).collect(Collectors.joining(","));
  }

  /** Renews the permit when that is due. */
  private final class Renewal implements Runnable {
    private final Restart restart;
    private long lastNanos = poller.nanoTime();
    private boolean lost;

    Renewal(Restart restart) {
      this.restart = restart;
    }

    @Override
    public void run() {
      if (!lost && poller.nanoTime() - lastNanos >= RestartPermit.RENEWAL.toNanos()) {
        var _ =
            RestartSteps.orTrouble(() -> {
              lost = !cluster.permit().renew(restart, VALIDITY);
              return List.of();
            });
        lastNanos = poller.nanoTime();
      }
    }
  }
}
