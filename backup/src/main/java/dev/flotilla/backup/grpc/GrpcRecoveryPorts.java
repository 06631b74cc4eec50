package dev.flotilla.backup.grpc;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.recover.RecoveryPorts;
import dev.flotilla.backup.seed.GrpcSeedNode;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.LayoutRefresh;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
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
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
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

/**
 * Implements the remote calls of a recovery from quorum loss over gRPC, both to individual nodes
 * and to the metadata group ({@code meta}). Not thread-safe.
 */
public final class GrpcRecoveryPorts implements RecoveryPorts, AutoCloseable {
  private static final Duration CALL = Duration.ofSeconds(30);

  /**
   * The timeout for copying a replica, for which the node flushes its state and may copy its whole
   * log.
   */
  private static final Duration COPY = Duration.ofMinutes(10);

  private final Layout file;
  private final Map<Integer, String> addresses;
  private final GrpcClusterAdmin admin;
  private final Network network;
  private final Duration answerTimeout;
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private final List<GrpcSeedNode> founders = new ArrayList<>();

  /** The addresses of the nodes that have responded, by node id. */
  private final SortedMap<Integer, String> answering = new TreeMap<>();

  private @Nullable MetaConnection meta;

  /**
   * Creates an instance. The caller closes the admin client and the network.
   *
   * @param file the nodes and groups that the cluster configuration file defines
   * @param addresses the gRPC address of each node in that file
   * @param answerTimeout the time after which an unresponsive node counts as down
   */
  public GrpcRecoveryPorts(
      Layout file,
      Map<Integer, String> addresses,
      GrpcClusterAdmin admin,
      Network network,
      Duration answerTimeout) {
    this.addresses = addresses;
    this.admin = admin;
    this.network = network;
    this.answerTimeout = answerTimeout;
    this.file = file;
  }

  @Override
  public SortedMap<Integer, String> addresses() {
    return new TreeMap<>(addresses);
  }

  @Override
  public SortedMap<Integer, NodeStatus> statuses(SortedMap<Integer, String> addresses) {
    Deadline deadline = Deadline.after(answerTimeout.toNanos(), TimeUnit.NANOSECONDS);
    Map<Integer, CompletableFuture<NodeAnswer>> asked = new TreeMap<>();
    addresses.forEach((node, address) ->
        asked.put(node, admin.status(address, StatusRequest.getDefaultInstance(), deadline)));
    SortedMap<Integer, NodeStatus> answers = new TreeMap<>();
    asked.forEach((node, answer) -> {
      if (answer.join() instanceof NodeAnswer.Answered(NodeStatus status)
          && status.getNode() == node
          && status.getCluster().equals(file.clusterId())) {
        answers.put(node, status);
        answering.put(node, addresses.get(node));
      }
    });
    return answers;
  }

  @Override
  public Inspection inspect(String address) throws IOException {
    return call(address, CALL, node -> node.inspect(InspectRequest.getDefaultInstance()));
  }

  @Override
  public SlotReport slots(String address, int group) throws IOException {
    ReadSlotsRequest request = ReadSlotsRequest.newBuilder().setGroup(group).build();
    return call(address, CALL, node -> node.readSlots(request));
  }

  @Override
  public ReplicaCopy copy(String address, int group, boolean stateOnly) throws IOException {
    CopyReplicaRequest request =
        CopyReplicaRequest.newBuilder().setGroup(group).setStateOnly(stateOnly).build();
    return call(address, COPY, node -> node.copyReplica(request));
  }

  @Override
  public ByteString read(String address, ReadCopyRequest request) throws IOException {
    return call(address, CALL, node -> node.readCopy(request)).getData();
  }

  @Override
  public void drop(String address, String folder) throws IOException {
    DropCopyRequest request = DropCopyRequest.newBuilder().setFolder(folder).build();
    call(address, answerTimeout, node -> node.dropCopy(request));
  }

  @Override
  public ReplicaCopy stop(String address, ReplicaCopy read) throws IOException {
    return call(address, COPY, node -> node.stopReplica(read));
  }

  private <T> T call(String address, Duration timeout, Function<RecoveryBlockingStub, T> method)
      throws IOException {
    ManagedChannel channel =
        channels.computeIfAbsent(
            address,
            _ -> network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build());
    try {
      return method.apply(RecoveryGrpc.newBlockingStub(channel).withDeadlineAfter(timeout));
    } catch (StatusRuntimeException e) {
      String why = Objects.requireNonNullElse(e.getStatus().getDescription(), e.getMessage());
      throw new IOException("the node at " + address + " failed: " + why, e);
    }
  }

  @Override
  public SeedNode seedNode(String name, String address) {
    founders.add(new GrpcSeedNode(name, address, network));
    return founders.getLast();
  }

  @Override
  public ClusterState readMeta() throws IOException {
    return inMeta(StateStore.in(store()).read());
  }

  @Override
  public BackupRecord readBackupRecord() throws IOException {
    return BackupRecords.parse(inMeta(store().get(BackupRecords.KEY)));
  }

  @Override
  public boolean commit(StateChange change) throws IOException {
    return inMeta(StateStore.in(store()).commit(change)).isPresent();
  }

  /**
   * Connects to the metadata group on first use. The responding nodes are queried for its members,
   * because after its recovery the group may be on none of the configured nodes.
   */
  private MetaStore store() {
    if (meta == null) {
      MetaConnection made = new MetaConnection(file, network);
      meta = made;
      answering.values().stream()
          .map(address ->
              LayoutRefresh.layoutOf(address, network, answerTimeout)
                  .thenAccept(layout -> LayoutRefresh.teach(made.router(), layout))
                  .exceptionally(_ -> null))
          .toList()
          .forEach(CompletableFuture::join);
    }
    return meta.store();
  }

  private static <T> T inMeta(CompletableFuture<T> answer) throws IOException {
    try {
      return answer.join();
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
    founders.forEach(GrpcSeedNode::close);
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
