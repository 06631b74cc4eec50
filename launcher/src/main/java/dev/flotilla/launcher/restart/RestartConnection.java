package dev.flotilla.launcher.restart;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.restart.RestartPermit;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.KnownBalancers;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.FileLayout;
import io.grpc.Deadline;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The connections of {@code flotilla restart} to every node and to the metadata group. */
final class RestartConnection implements RestartSteps.Cluster, AutoCloseable {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
  private static final int TRANSFER_TIMEOUT_MILLIS = 3_000;

  private final ClusterConnection nodes;
  private final MetaConnection meta;
  private final RestartPermit permit;

  /** Connects with the named certificate if the cluster has TLS. Fails if no node responds. */
  RestartConnection(ClusterConfig config, String certificate) {
    nodes = new ClusterConnection(config, STATUS_TIMEOUT, /* stateHash= */ false, certificate);
    ClusterView view = nodes.fetchView();
    if (view.nodes().stream().noneMatch(ClusterView.Node::answers)) {
      nodes.close();
      throw CommandFailure.noQuorum("No node answers.", "See flotilla status.");
    }
    meta = new MetaConnection(FileLayout.of(nodes.config()), nodes.network());
    permit =
        new RestartPermit(
            StateStore.backedBy(meta.store()),
            nodes::fetchView,
            System::currentTimeMillis,
            operatorName(),
            new SecureRandom().nextLong());
  }

  BalancerRestart.Environment balancerEnvironment(OperatorShell shell) {
    return new BalancerRestart.Environment() {
      @Override
      public List<BalancerSummary> balancers() {
        // Add the cluster file's balancers to those registered in the metadata group.
        return KnownBalancers.merge(
            KnownBalancers.read(meta.store(), STATUS_TIMEOUT),
            /* isCurrent= */ true,
            nodes.config());
      }

      @Override
      public boolean isReady(BalancerSummary balancer) {
        return HttpProbe.isReady(balancer.http());
      }

      @Override
      public void run(String command) throws InterruptedException {
        shell.run(command, () -> {});
      }
    };
  }

  private static String operatorName() {
    String user = System.getProperty("user.name");
    try {
      return user + "@" + InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return user;
    }
  }

  @Override
  public RestartPermit permit() {
    return permit;
  }

  @Override
  public ClusterView view() {
    return nodes.fetchView();
  }

  @Override
  public Optional<TransferLeadershipReply> transferLeaderships(ClusterView.Node node) {
    return nodes
        .admin()
        .transferLeadership(
            node.address(),
            TransferLeadershipRequest.newBuilder()
                .setTimeoutMillis(TRANSFER_TIMEOUT_MILLIS)
                .build(),
            Deadline.after(2 * TRANSFER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS))
        .join();
  }

  @Override
  public void close() {
    meta.close();
    nodes.close();
  }
}
