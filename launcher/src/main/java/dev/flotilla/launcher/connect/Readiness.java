package dev.flotilla.launcher.connect;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The result of a readiness check. A cluster is ready when every group accepts writes and the
 * balancer responds. The metadata group is ignored, because data is served without it.
 *
 * @param missing the names of the groups, or of the balancer, that are not ready
 */
public record Readiness(ClusterView view, List<String> missing) {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
  private static final long POLL_MILLIS = 50;

  public boolean isReady() {
    return missing.isEmpty();
  }

  /**
   * Describes why the cluster is not ready. Unresponsive nodes are only named: {@code flotilla up}
   * has just started all nodes, so the usual advice to start or recover them does not apply.
   */
  public String notReadyReason() {
    List<String> unresponsive =
        view.nodes().stream().filter(node -> !node.answers()).map(ClusterView.Node::name).toList();
    if (!unresponsive.isEmpty()) {
      return "no answer from " + String.join(", ", unresponsive);
    }
    List<String> findings =
        view.diagnosis().findings().stream()
            .filter(finding -> finding.severity() == Severity.BAD)
            .map(Finding::text)
            .toList();
    return findings.isEmpty()
        ? "no answer from " + String.join(", ", missing)
        : String.join(". ", findings);
  }

  /**
   * Returns whether a slow machine could explain why the cluster is not ready: a node is
   * unresponsive, or the only severe findings are groups that have not been seen with a leader.
   */
  public boolean mayBeSlow() {
    return view.nodes().stream().anyMatch(node -> !node.answers())
        || view.diagnosis().findings().stream()
            .filter(finding -> finding.severity() == Severity.BAD)
            .allMatch(finding -> finding.runbook() == Finding.Runbook.NO_LEADER_SEEN);
  }

  /**
   * Polls until the cluster is ready, the timeout expires, or the wait is cancelled, which is
   * checked between polls. {@code progress} receives a text that names what is missing.
   */
  public static Readiness await(
      ClusterConfig config, Duration timeout, BooleanSupplier cancelled, Consumer<String> progress)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    try (ClusterConnection cluster =
        new ClusterConnection(config, STATUS_TIMEOUT, /* stateHash= */ false)) {
      // Start from the groups and members that are cached in the nodes' data directories.
      cluster.setInitialLayout(CurrentLayout.lastKnown(config));
      while (true) {
        Readiness readiness = of(cluster.config(), cluster.fetchView());
        if (readiness.isReady() || cancelled.getAsBoolean() || System.nanoTime() - deadline >= 0) {
          return readiness;
        }
        progress.accept("waiting for " + String.join(", ", readiness.missing));
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  private static Readiness of(ClusterConfig config, ClusterView view) {
    List<String> missing = new ArrayList<>();
    for (ClusterConfig.Group group : config.groups()) {
      if (!group.isMeta()
          && !view.group(group.id()).map(ClusterView.Group::acceptsWrites).orElse(false)) {
        missing.add(group.name());
      }
    }
    if (missing.isEmpty() && !HttpProbe.isReady(config.balancer().advertise().toString())) {
      missing.add("the balancer");
    }
    return new Readiness(view, missing);
  }
}
