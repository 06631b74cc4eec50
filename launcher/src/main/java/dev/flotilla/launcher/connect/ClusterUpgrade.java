package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.state.Genesis;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.control.upgrade.Finalization;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Finalizes an upgrade over a connection to the nodes, for the command and for {@code up}. */
public final class ClusterUpgrade {
  private static final long CALL_SECONDS = 15;
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(15);
  private static final long PAUSE_MILLIS = 100;

  private ClusterUpgrade() {}

  /**
   * Raises the cluster to the newest level, and waits for its nodes to learn that.
   *
   * @param force whether balancers of an earlier release may be connected
   * @return false if it had that level before
   * @throws CommandFailure when the cluster does not have the newest level afterwards
   */
  public static boolean finalizeUpgrade(ClusterConnection cluster, boolean force)
      throws InterruptedException {
    UpgradeReport report = new UpgradeReport(cluster.fetchView());
    return switch (attempt(cluster, report, force)) {
      case Finalization.Done done -> {
        // A node that takes longer has a raised folder, and learns the level from its peers.
        Poller.SYSTEM.until(
            () -> new UpgradeReport(cluster.fetchView()).isSettled(), SETTLE_TIMEOUT, PAUSE_MILLIS);
        yield done.changed();
      }
      case Finalization.Refused refused ->
          throw CommandFailure.failed(
              "Not finalized: " + String.join("; ", refused.reasons()) + ".",
              "Nothing was changed. "
                  + (report.obstacles(force).isEmpty()
                      ? "Put the cluster file's groups and weights back as they were."
                      : report.obstacles(true).isEmpty()
                          ? "Restart the balancers with this version, or add --force."
                          : "Every member must run this version. See flotilla upgrade."));
      case Finalization.Interrupted interrupted ->
          throw CommandFailure.failed(
              "Not finalized: " + String.join("; ", interrupted.reasons()) + ".",
              "The cluster serves as before, but some nodes cannot go back. Run this again.");
    };
  }

  private static Finalization.Result attempt(
      ClusterConnection cluster, UpgradeReport report, boolean force) {
    ClusterConfig config = cluster.config();
    try (MetaConnection meta = new MetaConnection(FileLayout.of(config), cluster.network())) {
      return new Finalization(
              StateStore.in(meta.store()),
              (node, format) ->
                  cluster
                      .admin()
                      .raiseFormat(
                          node.address(), format, Deadline.after(CALL_SECONDS, TimeUnit.SECONDS)),
              genesis(config, report.view()))
          .run(report, force)
          .join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof MetaException failure) {
        throw CommandFailure.noQuorum(
            "The upgrade may not be finalized: meta: " + failure.getMessage() + ".",
            "Run this again when flotilla status shows a leader of meta.");
      }
      throw e;
    }
  }

  /** Without the file's nodes that do not run: they have left, and must get no replicas. */
  private static Genesis genesis(ClusterConfig config, ClusterView view) {
    Genesis file = FileLayout.genesis(config);
    List<NodeSpec> running =
        file.nodes().stream()
            .filter(node -> view.node(node.getId()).filter(UpgradeReport::isUpToDate).isPresent())
            .toList();
    return new Genesis(file.layout(), file.ring(), file.settings(), running);
  }
}
