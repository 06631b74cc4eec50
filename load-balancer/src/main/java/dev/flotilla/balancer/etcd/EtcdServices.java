package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.ReplyBudget;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import io.grpc.Attributes;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Assembles etcd's gRPC services on top of one Raft group with ordered, multi-version keys. */
public final class EtcdServices implements AutoCloseable {
  /**
   * The etcd version reported to clients. Some clients request a watch's progress only from this
   * version on, because older versions of etcd answered such requests too early.
   */
  public static final String VERSION = "3.5.13";

  /** How long closing waits for the keys of lock waiters to be deleted. */
  private static final int CLOSE_SECONDS = 1;

  private final EtcdMaintenance maintenance;

  private final OpenCalls openCalls;

  private final HostCluster host;
  private final LockQueues lockQueues;
  private final SnapshotCalls snapshots;
  private final List<ServerServiceDefinition> definitions;
  private final List<FastPathCall.Method<?>> fastPathMethods;

  /**
   * Creates the services.
   *
   * @param clusterId hashed into the numeric cluster id that clients see
   * @param clientUrl the URL of this balancer's etcd port, which the member list advertises
   * @param loop an event loop, which must run its tasks sequentially
   * @param network the network that the server of these services uses
   */
  public EtcdServices(
      MvccService service,
      int group,
      String clusterId,
      String clientUrl,
      HostCluster host,
      AccessControl access,
      RouterEnvironment environment,
      Executor loop,
      Network network,
      MemoryPool memory) {
    EtcdStore store = new EtcdStore(service, group, EtcdIdentity.of(clusterId, group, clientUrl));
    this.openCalls = new OpenCalls(store, new TaskLoop(loop, environment), memory);
    this.lockQueues = new LockQueues(openCalls);
    this.host = host;
    EtcdCluster cluster = new EtcdCluster(store.identity(), host);
    SpaceReclaimer reclaimer = new SpaceReclaimer(store, host, environment.timer());
    this.maintenance = new EtcdMaintenance(store, cluster, reclaimer);
    this.snapshots = new SnapshotCalls(store, host, clusterId);
    EtcdCallRecorder recorder = new EtcdCallRecorder(group);
    MethodTable methods = new MethodTable(recorder);
    EtcdKv kv = new EtcdKv(store, openCalls.eventFeed, host, reclaimer);
    kv.addTo(methods);
    this.fastPathMethods = kv.fastPathMethods(recorder);
    methods.addBidiStreaming(
        WatchGrpc.getWatchMethod(),
        client -> new WatchStream(openCalls, EtcdCall.current(), client, replyMemory(network)));
    new EtcdLease(openCalls).addTo(methods);
    new EtcdLocks(lockQueues).addTo(methods, () -> replyMemory(network));
    cluster.addTo(methods);
    maintenance.addTo(methods);
    methods.addObserverBased(
        MaintenanceGrpc.getSnapshotMethod(), (_, client) -> snapshots.save(client));
    new EtcdAuth(store, host, access, methods).addMethods();
    EtcdHealth.addTo(methods);
    this.definitions = methods.definitions();
  }

  /** Opens the account of the current stream's unread messages; see {@link StreamMemory}. */
  private static ReplyBudget.@Nullable Account replyMemory(Network network) {
    if (AdmissionInterceptor.IN_JSON.get()) {
      return null;
    }
    Attributes connection = CallAttributes.current();
    return network.replies().open(() -> network.disconnect(connection));
  }

  /** Whether a linearizable read of a key succeeds. */
  public CompletableFuture<Boolean> isHealthy() {
    RangeRequest.Builder key = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health"));
    Query query = Query.newBuilder().setRange(key.setKeysOnly(true)).build();
    return openCalls.store.read(query, CallOptions.DEFAULT).handle((_, failure) -> failure == null);
  }

  /** Whether any replica answers a read. */
  public CompletableFuture<Boolean> answersStaleReads() {
    return openCalls.store.staleState(CallOptions.DEFAULT).handle((_, failure) -> failure == null);
  }

  /** Whether writes are refused because a disk is full. */
  public boolean isDiskFull() {
    return host.isDiskFull();
  }

  public CompletableFuture<StatusResponse> status() {
    return maintenance.readStatus(() -> CallOptions.DEFAULT);
  }

  public List<ServerServiceDefinition> definitions() {
    return definitions;
  }

  /** Returns the methods whose small requests have a fast path that bypasses grpc-java. */
  public List<FastPathCall.Method<?>> fastPathMethods() {
    return fastPathMethods;
  }

  /**
   * Ends all open calls and waits until the keys of lock waiters are deleted. A key that was left
   * behind would stay in the lock's queue as long as its client renews the key's lease. That client
   * would eventually hold the lock without knowing it, because its call has failed.
   */
  @Override
  public void close() {
    snapshots.close();
    CompletableFuture.runAsync(openCalls::close, openCalls.loop)
        .thenComposeAsync(_ -> lockQueues.pendingKeyRemovals(), openCalls.loop)
        .completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS)
        .join();
  }
}
