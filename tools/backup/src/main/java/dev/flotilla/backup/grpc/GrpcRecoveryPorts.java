package dev.flotilla.backup.grpc;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.recover.RecoveryPorts;
import dev.flotilla.backup.seed.GrpcSeedNode;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.recovery.v1.CopyReplicaRequest;
import dev.flotilla.proto.recovery.v1.DropCopyRequest;
import dev.flotilla.proto.recovery.v1.InspectRequest;
import dev.flotilla.proto.recovery.v1.Inspection;
import dev.flotilla.proto.recovery.v1.ReadCopyRequest;
import dev.flotilla.proto.recovery.v1.ReadSlotsRequest;
import dev.flotilla.proto.recovery.v1.RecoveryGrpc;
import dev.flotilla.proto.recovery.v1.RecoveryGrpc.RecoveryBlockingStub;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.source.v1.BackupRecord;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements the {@link RecoveryPorts} with gRPC. Not thread-safe. */
public final class GrpcRecoveryPorts implements RecoveryPorts, AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** To copy a replica, the node flushes its state and may copy its whole log. */
  private static final Duration COPY_TIMEOUT = Duration.ofMinutes(10);

  private final Layout configuredLayout;
  private final Map<Integer, String> addresses;
  private final GrpcClusterAdmin admin;
  private final Network network;
  private final Duration responseTimeout;
  private final NodeChannels channels;
  private final List<GrpcSeedNode> seedNodes = new ArrayList<>();

  /** The addresses of the nodes that have responded, by node id. */
  private final SortedMap<Integer, String> respondingNodes = new TreeMap<>();

  private @Nullable MetaConnection meta;

  /**
   * Creates an instance. The caller closes the admin client and the network.
   *
   * @param addresses the gRPC address of each node in the cluster file
   * @param responseTimeout the time after which an unresponsive node counts as down
   */
  public GrpcRecoveryPorts(
      Layout configuredLayout,
      Map<Integer, String> addresses,
      GrpcClusterAdmin admin,
      Network network,
      Duration responseTimeout) {
    this.addresses = addresses;
    this.admin = admin;
    this.network = network;
    this.channels = new NodeChannels(network);
    this.responseTimeout = responseTimeout;
    this.configuredLayout = configuredLayout;
  }

  @Override
  public SortedMap<Integer, String> addresses() {
    return new TreeMap<>(addresses);
  }

  @Override
  public SortedMap<Integer, NodeStatus> statuses(SortedMap<Integer, String> addresses) {
    Deadline deadline = Deadline.after(responseTimeout.toNanos(), TimeUnit.NANOSECONDS);
    Map<Integer, CompletableFuture<NodeAnswer>> requests = new TreeMap<>();
    addresses.forEach((node, address) ->
        requests.put(node, admin.status(address, StatusRequest.getDefaultInstance(), deadline)));
    SortedMap<Integer, NodeStatus> responses = new TreeMap<>();
    requests.forEach((node, response) -> {
      if (response.join() instanceof NodeAnswer.Answered(NodeStatus status)
          && status.getNode() == node
          && status.getCluster().equals(configuredLayout.clusterId())) {
        responses.put(node, status);
        respondingNodes.put(node, addresses.get(node));
      }
    });
    return responses;
  }

  @Override
  public Inspection inspect(String address) throws IOException {
    return call(address, CALL_TIMEOUT, node -> node.inspect(InspectRequest.getDefaultInstance()));
  }

  @Override
  public SlotReport readSlots(String address, int group) throws IOException {
    ReadSlotsRequest request = ReadSlotsRequest.newBuilder().setGroup(group).build();
    return call(address, CALL_TIMEOUT, node -> node.readSlots(request));
  }

  @Override
  public ReplicaCopy copyReplica(String address, int group, boolean stateOnly) throws IOException {
    CopyReplicaRequest request =
        CopyReplicaRequest.newBuilder().setGroup(group).setStateOnly(stateOnly).build();
    return call(address, COPY_TIMEOUT, node -> node.copyReplica(request));
  }

  @Override
  public ByteString readCopy(String address, ReadCopyRequest request) throws IOException {
    return call(address, CALL_TIMEOUT, node -> node.readCopy(request)).getData();
  }

  @Override
  public void dropCopy(String address, String directory) throws IOException {
    DropCopyRequest request = DropCopyRequest.newBuilder().setFolder(directory).build();
    call(address, responseTimeout, node -> node.dropCopy(request));
  }

  @Override
  public ReplicaCopy stopReplica(String address, ReplicaCopy expected) throws IOException {
    return call(address, COPY_TIMEOUT, node -> node.stopReplica(expected));
  }

  private <T> T call(String address, Duration timeout, Function<RecoveryBlockingStub, T> method)
      throws IOException {
    try {
      return method.apply(
          RecoveryGrpc.newBlockingStub(channels.channelTo(address)).withDeadlineAfter(timeout));
    } catch (StatusRuntimeException e) {
      String detail = Objects.requireNonNullElse(e.getStatus().getDescription(), e.getMessage());
      throw new IOException("the node at " + address + " failed: " + detail, e);
    }
  }

  @Override
  public SeedNode seedNode(String name, String address) {
    seedNodes.add(new GrpcSeedNode(name, address, network));
    return seedNodes.getLast();
  }

  @Override
  public ClusterState readMeta() throws IOException {
    return awaitMeta(StateStore.backedBy(store()).read());
  }

  @Override
  public BackupRecord readBackupRecord() throws IOException {
    return BackupRecords.parse(awaitMeta(store().get(BackupRecords.KEY)));
  }

  @Override
  public boolean commit(StateChange change) throws IOException {
    return awaitMeta(StateStore.backedBy(store()).commit(change)).isPresent();
  }

  /**
   * Connects to the metadata group on first use. The responding nodes are queried for its members,
   * because after its recovery the group may be on none of the configured nodes.
   */
  private MetaStore store() {
    if (meta == null) {
      MetaConnection connection = new MetaConnection(configuredLayout, network);
      meta = connection;
      respondingNodes.values().stream()
          .map(address ->
              LayoutRefresh.fetchLayout(address, network, responseTimeout)
                  .thenAccept(layout -> LayoutRefresh.updateRouter(connection.router(), layout))
                  .exceptionally(_ -> null))
          .toList()
          .forEach(CompletableFuture::join);
    }
    return meta.store();
  }

  private static <T> T awaitMeta(CompletableFuture<T> response) throws IOException {
    try {
      return response.join();
    } catch (CompletionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException("the group meta does not answer: " + cause.getMessage(), cause);
    }
  }

  @Override
  public long nowMicros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }

  @Override
  public void pause(Duration time) throws IOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the recovery was interrupted");
    }
  }

  @Override
  public void close() {
    if (meta != null) {
      meta.close();
    }
    seedNodes.forEach(GrpcSeedNode::close);
    channels.close();
  }
}
