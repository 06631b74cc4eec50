package dev.flotilla.launcher.cluster;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.net.Network;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.tls.Credentials;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Connections to the nodes in a cluster file, and to other nodes discovered through them. */
public final class ClusterConnection implements AutoCloseable {
  private final ClusterConfig config;
  private final List<GroupView> groups;
  private final @Nullable Credentials credentials;
  private final Network network;
  private final GrpcClusterAdmin admin;
  private final ClusterMonitor monitor;
  private final Duration timeout;
  private final AtomicBoolean looked = new AtomicBoolean();

  /**
   * @param timeout time limit for one {@link #fetchView}
   * @param stateHash whether replicas hash their state, which reads all of it
   * @throws CommandFailure when the cluster uses TLS and the admin certificate is missing
   */
  public ClusterConnection(ClusterConfig config, Duration timeout, boolean stateHash) {
    this.config = config;
    this.timeout = timeout;
    this.credentials = ProcessCredentials.load(config, ProcessCredentials.ADMIN);
    this.network = new Network(1).with(credentials);
    this.admin = new GrpcClusterAdmin(network);
    SlotTable slots = FileLayout.of(config).slots();
    this.groups = config.groups().stream().map(group -> initialView(config, slots, group)).toList();
    this.monitor =
        new ClusterMonitor(admin, System::currentTimeMillis, timeout, stateHash, config::nodeName);
  }

  private static GroupView initialView(
      ClusterConfig config, SlotTable slots, ClusterConfig.Group group) {
    return new GroupView(
        group.id(),
        group.name(),
        group.kind(),
        null,
        0,
        slots.slotCount(group.id()),
        group.nodes().stream()
            .map(id -> new GroupView.Member(id, config.node(id).grpcAddress()))
            .toList());
  }

  /**
   * Requests the status of all nodes in parallel. The first call retries once after a timeout: on a
   * busy machine, loading classes and connecting can take that long and would look like an outage.
   */
  public ClusterView fetchView() {
    boolean first = !looked.getAndSet(true);
    long startNanos = System.nanoTime();
    ClusterView view = fetchViewOnce();
    return first && System.nanoTime() - startNanos >= timeout.toNanos() ? fetchViewOnce() : view;
  }

  private ClusterView fetchViewOnce() {
    return monitor.fetchView(groups, config.grpcAddresses().values()).join();
  }

  /** The status of the node at a gRPC address; empty when it does not answer in time. */
  public Optional<NodeStatus> status(String address) {
    Deadline deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
    NodeAnswer answer = admin.status(address, StatusRequest.getDefaultInstance(), deadline).join();
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        ? Optional.of(status)
        : Optional.empty();
  }

  public ClusterConfig config() {
    return config;
  }

  public GrpcClusterAdmin admin() {
    return admin;
  }

  public Network network() {
    return network;
  }

  @Override
  public void close() {
    admin.close();
    network.close();
    if (credentials != null) {
      credentials.close();
    }
  }
}
