package dev.flotilla.raft.node;

import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.BackupHandler;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.FatalHandler;
import dev.flotilla.raft.MemberChangeListener;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.apply.SnapshotWorker;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.MembershipChanges;
import dev.flotilla.raft.replica.RecoveredReplica;
import dev.flotilla.raft.replica.ReplicaContext;
import dev.flotilla.raft.replica.ReplicaOpening;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A recovered node without threads. Its components are the event loop, the applier that runs the
 * state machines, and the snapshot worker. They communicate only through queues, and each runs one
 * iteration when its {@code pass()} is called. {@code RaftNode} adds the threads; a simulator calls
 * the passes in any order.
 */
public final class NodeRuntime implements NodeHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeRuntime.class);
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private final NodeOptions options;
  private final NodeEnvironment env;
  private final WriteAheadLog wal;
  private final long incarnation;
  private final ReplicaSet replicas;
  private final EventQueue queue;
  private final NodeLoop loop;
  private final ApplyExecutor applier;
  private final SnapshotWorker snapshots;

  private final ClientIngress ingress;

  private final NodeReceiver receiver;

  private final NodeBackup backup;

  private final NodeMetrics metrics;

  private final NodeBudget budget;

  /** The recent elections, failures and audited commands, for operators. */
  private final NodeEvents events;

  private boolean closed;

  /**
   * Assembles a node from its recovered state.
   *
   * @param onDisk the groups that have a directory, open or not
   * @param opener opens a replica while the node runs
   */
  public NodeRuntime(
      NodeOptions options,
      NodeEnvironment env,
      long incarnation,
      WriteAheadLog wal,
      Set<Integer> onDisk,
      List<RecoveredReplica> recovered,
      Function<ReplicaSpec, ReplicaOpening> opener,
      NodeMetrics metrics,
      NodeEvents events,
      FatalHandler fatal) {
    this.options = options;
    this.env = env;
    this.wal = wal;
    this.incarnation = incarnation;
    this.metrics = metrics;
    this.events = events;
    NodeOptions.Limits limits = options.limits();
    queue = new EventQueue(limits.maxPeerBytes(), env.memory());
    budget = new NodeBudget(env.clock()::nanoTime);
    snapshots = new SnapshotWorker(options.node(), env, options.snapshots(), budget, queue);
    applier = ApplyExecutor.of(options.applyThreads(), env.clock(), queue, metrics, budget);
    ReplicaContext context =
        new ReplicaContext(options, env, metrics, events, applier, snapshots, budget);
    replicas = new ReplicaSet(context, queue, wal, onDisk, opener);
    recovered.forEach(replicas::add);
    loop = new NodeLoop(context, queue, wal, replicas, incarnation, fatal);
    ingress = new ClientIngress(limits, replicas.acceptingGroups, env.clock(), queue, metrics);
    backup = new NodeBackup(context, queue, replicas.open);
    receiver = new NodeReceiver(options, queue, snapshots.exchange(), metrics);
  }

  public NodeBudget budget() {
    return budget;
  }

  public NodeLoop loop() {
    return loop;
  }

  public ApplyExecutor applier() {
    return applier;
  }

  public SnapshotWorker snapshots() {
    return snapshots;
  }

  public NodeMetrics metrics() {
    return metrics;
  }

  @Override
  public List<NodeEvent> events(long after) {
    return events.after(after);
  }

  public NodeEvents events() {
    return events;
  }

  @Override
  public void audit(String caller, String command, String result) {
    audit(caller, command, result, NodeEvent.newBuilder());
  }

  @Override
  public void audit(String caller, String command, String result, NodeEvent.Builder event) {
    log.info("{}: admin request from {}: {}: {}", options.name(), caller, command, result);
    events.add(
        event
            .setKind(EventKind.EVENT_KIND_ADMIN)
            .setText(command)
            .setCaller(caller)
            .setResult(result));
  }

  @Override
  public void recordDeletion(MassDeletion deletion) {
    log.info(
        "{}: {} at {}: {}",
        options.name(),
        MassDeletions.EVENT,
        Instant.ofEpochMilli(deletion.getAtMillis()),
        MassDeletions.describeWithoutKeys(deletion));
    events.addDeletion(deletion);
  }

  @Override
  public BackupHandler backup() {
    return backup;
  }

  public Transport.Receiver receiver() {
    return receiver;
  }

  @Override
  public void submit(ClientChannel channel, RequestBatch batch) {
    ingress.submit(channel, batch);
  }

  @Override
  public void submitOwn(ClientChannel channel, RequestBatch batch) {
    ingress.submit(channel, batch, /* internal= */ true);
  }

  /** Returns the random id of the node's data directory, which changes when the disk is wiped. */
  public long incarnation() {
    return incarnation;
  }

  public SortedSet<Integer> storedGroups() {
    return new TreeSet<>(replicas.storedGroups);
  }

  public CompletableFuture<Boolean> openReplica(ReplicaSpec spec) {
    return enqueue(done -> new LoopEvent.OpenRequested(spec, done));
  }

  public CompletableFuture<Boolean> foundReplica(ReplicaSpec spec) {
    return enqueue(done -> new LoopEvent.SeedBootstrapRequested(spec, done));
  }

  /**
   * Returns whether the node has no data: all stored replicas are open for client requests, started
   * at term 0, and have never seen a leader.
   */
  public boolean isEmpty() {
    return !replicas.hasHistory
        && replicas.acceptingGroups.keySet().containsAll(replicas.storedGroups)
        && metrics.groups().values().stream().allMatch(group -> group.leaderChanges.get() == 0);
  }

  public CompletableFuture<Boolean> deleteReplica(int group, long replicaIncarnation) {
    return enqueue(done -> new LoopEvent.DeleteRequested(group, replicaIncarnation, done));
  }

  public CompletableFuture<ReplicaCopy> copyReplica(int group, boolean stateOnly) {
    return enqueue(done -> new LoopEvent.CopyRequested(group, stateOnly, null, done));
  }

  public CompletableFuture<ReplicaCopy> stopReplica(ReplicaCopy earlierCopy) {
    return enqueue(done ->
        new LoopEvent.CopyRequested(
            earlierCopy.getGroup(), /* stateOnly= */ false, earlierCopy, done));
  }

  public void setRegisteredAddresses(Map<Integer, String> addresses) {
    queue.add(new LoopEvent.AddressesChanged(new TreeMap<>(addresses)));
  }

  @Override
  public CompletableFuture<NodeStatus> status(boolean stateHash) {
    return enqueue(future -> new LoopEvent.StatusRequested(null, stateHash, future));
  }

  @Override
  public CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
    return enqueue(future -> new LoopEvent.StatusRequested(groups, /* stateHash= */ false, future));
  }

  public CompletableFuture<Integer> leaderOf(int group) {
    return enqueue(future -> new LoopEvent.LeaderRequested(group, future));
  }

  /** Creates the new groups of which this node is an initial member. Yields false without any. */
  @Override
  public CompletableFuture<Boolean> bootstrap() {
    return enqueue(LoopEvent.BootstrapRequested::new);
  }

  @Override
  public CompletableFuture<TransferLeadershipReply> transferLeadership(
      TransferLeadershipRequest request) {
    return enqueue(future -> new LoopEvent.LeaderTransferRequested(request, future));
  }

  @Override
  public void changeMembers(ChangeMembersRequest request, MemberChangeListener listener) {
    if (!queue.offerAdmin(new LoopEvent.MemberChangeRequested(request, listener))) {
      listener.progress(
          MembershipChanges.refusal(options.name() + " has stopped or is overloaded"));
    }
  }

  public CompletableFuture<Void> drain(long timeoutMillis) {
    long deadlineNanos = env.clock().nanoTime() + timeoutMillis * NANOS_PER_MILLI;
    return enqueue(done -> new LoopEvent.DrainRequested(deadlineNanos, done));
  }

  private <T> CompletableFuture<T> enqueue(Function<CompletableFuture<T>, LoopEvent> newEvent) {
    CompletableFuture<T> future = new CompletableFuture<>();
    if (!queue.offerAdmin(newEvent.apply(future))) {
      future.completeExceptionally(
          new IllegalStateException(options.name() + " has stopped or is overloaded"));
    }
    return future;
  }

  /**
   * Fails the pending requests and closes the files. No pass may be running or follow. The
   * transport must be closed or deliver nothing.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    loop.abandon(ErrorCode.ERROR_CODE_SHUTTING_DOWN, "the node has stopped");
    applier.close();
    replicas.closeFiles();
    try {
      wal.close();
    } catch (IOException e) {
      log.warn("{}: closing the log", options.name(), e);
    }
  }
}
