package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.secret.SecretException;
import dev.flotilla.control.secret.SecretRequirement;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.control.upgrade.Finalization;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.transport.RecentBalancers;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Finalizes a rolling upgrade for {@code flotilla upgrade} and {@code flotilla up}, by raising the
 * nodes' on-disk format and then the feature level in the metadata group.
 */
public final class ClusterUpgrade {
  private static final long RPC_TIMEOUT_SECONDS = 15;
  private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(15);
  private static final long POLL_MILLIS = 100;

  /** How long a node's status still lists a stopped balancer as connected. */
  public static final Duration BALANCER_RETENTION =
      Duration.ofNanos(RecentBalancers.RETENTION_NANOS);

  private ClusterUpgrade() {}

  /**
   * Raises the cluster to the newest feature level, and waits for the change to reach the nodes.
   *
   * @param force whether to proceed even if balancers of an earlier release are connected
   * @param progress receives a description of what the method is waiting for
   * @return false if the cluster was already at the newest level
   * @throws CommandFailure if the cluster is not at the newest level afterwards
   */
  public static boolean finalizeUpgrade(
      ClusterConnection cluster, boolean force, Consumer<String> progress)
      throws InterruptedException {
    UpgradeReport report = awaitReport(cluster::fetchView, force, Poller.SYSTEM, progress);
    return switch (tryFinalize(cluster, report, force)) {
      case Finalization.Done done -> {
        // A timeout is harmless: a slow node's on-disk format is already raised, and the node
        // learns the level from its peers.
        Poller.SYSTEM.until(
            () -> new UpgradeReport(cluster.fetchView()).isLevelPropagated(),
            PROPAGATION_TIMEOUT,
            POLL_MILLIS);
        yield done.changed();
      }
      case Finalization.Refused refused ->
          throw CommandFailure.failed(
              "Not finalized: " + String.join("; ", refused.reasons()) + ".",
              "Nothing was changed. " + advice(report, force));
      case Finalization.Interrupted interrupted ->
          throw CommandFailure.failed(
              "Not finalized: " + String.join("; ", interrupted.reasons()) + ".",
              "The cluster serves as before, but some nodes cannot go back. Run this again.");
    };
  }

  /**
   * Returns an upgrade report, after waiting for the transient obstacles that follow a restart to
   * clear: a stopped balancer that is still listed, and a leader election. Does not wait for
   * blocking nodes, which are unreachable or run an earlier release.
   */
  static UpgradeReport awaitReport(
      Supplier<ClusterView> views, boolean force, Poller poller, Consumer<String> progress)
      throws InterruptedException {
    Duration limit = BALANCER_RETENTION.plusSeconds(1);
    return poller.poll(
        () -> new UpgradeReport(views.get()),
        report -> {
          List<String> obstacles = report.obstacles(force);
          if (report.level() >= Levels.NEWEST
              || obstacles.isEmpty()
              || !report.blockingNodes().isEmpty()) {
            return true;
          }
          progress.accept(
              "waiting up to %d s, while %s".formatted(limit.toSeconds(), obstacles.getFirst()));
          return false;
        },
        limit,
        POLL_MILLIS);
  }

  static String advice(UpgradeReport report, boolean force) {
    List<ClusterView.Node> nodes = report.blockingNodes();
    if (nodes.stream().anyMatch(ClusterView.Node::answers)) {
      return "Every member must run this version. See flotilla upgrade.";
    }
    if (!nodes.isEmpty()) {
      return "Every member must answer. Run this again when flotilla status shows them all.";
    }
    if (!report.obstacles(/* force= */ true).isEmpty()) {
      return "Run this again when flotilla status shows that this has passed.";
    }
    return report.obstacles(force).isEmpty()
        ? "Run this again in a moment."
        : "Restart the balancers that are named with this version, or add --force.";
  }

  private static Finalization.Result tryFinalize(
      ClusterConnection cluster, UpgradeReport report, boolean force) {
    ClusterConfig config = cluster.config();
    try (MetaConnection meta = new MetaConnection(FileLayout.of(config), cluster.network())) {
      SecretRequirement secret = new SecretRequirement(meta.store(), cluster.secretServers());
      boolean needsSecret =
          (report.level() >= Levels.NEWEST || report.obstacles(force).isEmpty())
              && (config.balancer().access() != null || secret.isAccessControlled());
      if (needsSecret && report.level() < Levels.NEWEST) {
        explain("Not finalized. Nothing was changed.", secret::check);
      }
      Finalization.Result result =
          new Finalization(
                  StateStore.backedBy(meta.store()),
                  (node, format) ->
                      cluster
                          .admin()
                          .raiseFormat(
                              node.address(),
                              format,
                              Deadline.after(RPC_TIMEOUT_SECONDS, TimeUnit.SECONDS)))
              .run(report, force)
              .join();
      if (needsSecret && result instanceof Finalization.Done) {
        explain("The upgrade is finalized, but nodes may still serve everybody.", secret::begin);
      }
      return result;
    } catch (CompletionException e) {
      if (e.getCause() instanceof MetaException failure) {
        throw CommandFailure.noQuorum(
            "The upgrade may not be finalized: meta: " + failure.getMessage() + ".",
            "Run this again when flotilla status shows a leader of meta.");
      }
      throw e;
    }
  }

  private static void explain(String outcome, Runnable step) {
    try {
      step.run();
    } catch (SecretException e) {
      throw CommandFailure.failed(outcome, String.valueOf(e.getMessage()));
    }
  }
}
