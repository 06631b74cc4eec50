package dev.flotilla.launcher.connect;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.net.Network;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.tls.Credentials;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Connections to the nodes of a cluster. The cluster file says where to ask first; groups and nodes
 * are those that the cluster has now.
 */
public final class ClusterConnection implements AutoCloseable {
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** After one node has answered with a level below 3, the others get this long. */
  private static final long GRACE_MILLIS = 250;

  private final ClusterConfig file;
  private final @Nullable Credentials credentials;
  private final Network network;
  private final GrpcClusterAdmin admin;
  private final ClusterMonitor monitor;
  private final Duration timeout;
  private final AtomicBoolean looked = new AtomicBoolean();
  private final AtomicReference<@Nullable CurrentLayout> layout = new AtomicReference<>();
  private long refreshedNanos = System.nanoTime();
  private int refreshes;

  /**
   * @param timeout time limit for one {@link #fetchView}
   * @param stateHash whether replicas hash their state, which reads all of it
   * @throws CommandFailure when the cluster uses TLS and the admin certificate is missing
   */
  public ClusterConnection(ClusterConfig config, Duration timeout, boolean stateHash) {
    this(config, timeout, stateHash, ProcessCredentials.ADMIN);
  }

  /**
   * @param certificate whose certificate to use with TLS, as in {@code admin} or {@code n1}
   */
  public ClusterConnection(
      ClusterConfig config, Duration timeout, boolean stateHash, String certificate) {
    this.file = config;
    this.timeout = timeout;
    this.credentials = ProcessCredentials.load(config, certificate);
    this.network = new Network(1).with(credentials);
    this.admin = new GrpcClusterAdmin(network);
    this.monitor =
        new ClusterMonitor(
            admin, System::currentTimeMillis, timeout, stateHash, id -> config().nodeName(id));
  }

  /** Starts from a layout that the caller knows, without asking the nodes first. */
  void startFrom(CurrentLayout known) {
    layout.set(known);
  }

  private CurrentLayout layout() {
    if (layout.get() == null) {
      CompletableFuture<Void> enough = new CompletableFuture<>();
      CompletableFuture<?>[] answers =
          file.grpcAddresses().values().stream()
              .map(address ->
                  ask(address)
                      .thenAccept(level ->
                          enough.completeOnTimeout(
                              null, level < Levels.V0_2 ? GRACE_MILLIS : 0, TimeUnit.MILLISECONDS)))
              .toArray(CompletableFuture<?>[]::new);
      CompletableFuture.anyOf(enough, CompletableFuture.allOf(answers))
          .exceptionally(_ -> null)
          .join();
      if (layout.get() == null) {
        layout.compareAndSet(null, CurrentLayout.of(file));
      }
    }
    return Objects.requireNonNull(layout.get());
  }

  /** Returns the level that the node knows. Below 3, the file's groups are the cluster's. */
  private CompletableFuture<Integer> ask(String address) {
    return LayoutRefresh.layoutOf(address, network, timeout)
        .thenApply(answer -> {
          int level = answer.getLevel().getLevel();
          if (level >= Levels.V0_2 && answer.getClusterId().equals(file.clusterId())) {
            CurrentLayout found = CurrentLayout.of(file, answer);
            layout.updateAndGet(known ->
                known != null && known.message().getEpoch() > answer.getEpoch() ? known : found);
          }
          return level;
        });
  }

  /** A command that keeps watching asks one node per second, for its next views. */
  private synchronized void refresh() {
    if (System.nanoTime() - refreshedNanos >= REFRESH_NANOS) {
      refreshedNanos = System.nanoTime();
      List<ClusterConfig.Node> nodes = config().nodes();
      var _ = ask(nodes.get(refreshes++ % nodes.size()).grpcAddress());
    }
  }

  private static List<GroupView> groups(CurrentLayout current) {
    Layout known = current.layout();
    return current.config().groups().stream()
        .map(group ->
            new GroupView(
                group.id(),
                group.name(),
                group.kind(),
                null,
                0,
                known.slots().slotCount(group.id()),
                // The file's layout also lists nodes that only wait to join.
                known.group(group.id()).stream()
                    .flatMap(view -> view.members().stream())
                    .filter(member -> group.nodes().contains(member.node()))
                    .toList()))
        .toList();
  }

  /**
   * Requests the status of all nodes in parallel. The first call retries once after a timeout: on a
   * busy machine, loading classes and connecting can take that long and would look like an outage.
   */
  public ClusterView fetchView() {
    boolean first = !looked.getAndSet(true);
    if (first) {
      layout();
    } else {
      refresh();
    }
    long startNanos = System.nanoTime();
    ClusterView view = fetchViewOnce();
    return first && System.nanoTime() - startNanos >= timeout.toNanos() ? fetchViewOnce() : view;
  }

  private ClusterView fetchViewOnce() {
    CurrentLayout current = layout();
    return monitor.fetchView(groups(current), current.config().grpcAddresses().values()).join();
  }

  /** The status of the node at a gRPC address; empty when it does not answer in time. */
  public Optional<NodeStatus> status(String address) {
    Deadline deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
    NodeAnswer answer = admin.status(address, StatusRequest.getDefaultInstance(), deadline).join();
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        ? Optional.of(status)
        : Optional.empty();
  }

  /** The file's settings with the groups and nodes that the cluster has now. */
  public ClusterConfig config() {
    return layout().config();
  }

  /** The layout as a node has sent it, or as the file has it while none has. */
  public ClusterLayout layoutMessage() {
    return layout().message();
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
