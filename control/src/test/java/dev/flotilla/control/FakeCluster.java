package dev.flotilla.control;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A fake metadata group and nodes that mirror its cluster state, on a manual clock. Calls complete
 * immediately.
 */
public final class FakeCluster implements StateStore, NodeCalls {
  public static final int META = 1002;
  private static final long DISK = 100L << 30;

  public ClusterState state;
  public final Set<Integer> down = new TreeSet<>();
  public final Map<Integer, Long> diskFree = new TreeMap<>();
  public final Map<Integer, Long> bytes = new TreeMap<>();
  public final List<ChangeMembersRequest> memberChanges = new ArrayList<>();
  public final ClusterOperations operations = new ClusterOperations(this, this, this::millis);
  public final List<Consumer<ClusterState>> followers = new ArrayList<>();

  /** Replicas of groups that {@code meta} does not have. Every node reports them. */
  public final List<ReplicaStatus> strayReplicas = new ArrayList<>();

  /**
   * Faults to inject into a node's status, by node ID. A new replica on such a node never catches
   * up.
   */
  public final Map<Integer, Consumer<NodeStatus.Builder>> troubles = new TreeMap<>();

  public long uptimeMillis;

  /** Runs once, between the decision of the next change and its commit. */
  public Runnable beforeCommit = () -> {};

  private record Task(long atNanos, long number, Runnable action) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::number));
  private long nowNanos;
  private long numbers;

  /**
   * Places groups g1, g2, ... on three nodes each, round-robin, and the metadata group on the first
   * three.
   */
  public FakeCluster(int groups, int nodes) {
    List<GroupView> views = new ArrayList<>();
    List<RingGroup> ring = new ArrayList<>();
    for (int id = 1; id <= groups; id++) {
      ring.add(new RingGroup(id, "g" + id, 1));
      views.add(new GroupView(id, "g" + id, GroupKind.KV, members(3 * (id - 1), nodes)));
    }
    views.add(new GroupView(META, GroupView.META, GroupKind.MVCC, members(0, nodes)));
    state =
        new InitialClusterState(
                new Layout("test", Ring.table(ring, 1), views),
                ring,
                Settings.getDefaultInstance(),
                IntStream.rangeClosed(1, nodes).mapToObj(FakeCluster::node).toList())
            .state();
  }

  private static List<GroupView.Member> members(int first, int nodes) {
    return IntStream.range(first, first + 3)
        .map(i -> i % nodes + 1)
        .mapToObj(id -> new GroupView.Member(id, node(id).getAddress()))
        .toList();
  }

  public static NodeSpec node(int id) {
    return NodeSpec.newBuilder()
        .setId(id)
        .setName("n" + id)
        .setAddress("host" + id + ":7001")
        .setIncarnation(100 + id)
        .build();
  }

  public List<Integer> nodesOf(String group) {
    return state.members(state.groupNamed(group).orElseThrow().getId()).stream()
        .map(Member::getNode)
        .sorted()
        .toList();
  }

  public void apply(StateChange change) {
    state = change.result();
    followers.forEach(follower -> follower.accept(state));
  }

  /** Assigns every slot to its desired owner, as the slot mover would. */
  public void finishMoves() {
    apply(
        new StateChange(state)
            .put(
                state.slotTableRecord().toBuilder()
                    .clearSlotOwners()
                    .addAllSlotOwners(state.desiredSlots().owners())
                    .build()));
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return CompletableFuture.completedFuture(state);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    Runnable between = beforeCommit;
    beforeCommit = () -> {};
    between.run();
    TxnRequest txn = change.toTransaction().toProto();
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(state.rawEntries().entries());
    for (Compare compare : txn.getCompareList()) {
      String key = compare.getKey().toStringUtf8();
      boolean holds =
          compare.getRangeEnd().isEmpty()
              ? state.revisionOf(key) == compare.getModRevision()
              : entries.subMap(key, compare.getRangeEnd().toStringUtf8()).values().stream()
                  .allMatch(entry -> entry.revision() < compare.getModRevision());
      if (!holds) {
        return CompletableFuture.completedFuture(OptionalLong.empty());
      }
    }
    long revision = state.revision() + 1;
    for (RequestOp op : txn.getSuccessList()) {
      if (op.hasRequestPut()) {
        entries.put(
            op.getRequestPut().getKey().toStringUtf8(),
            new MetaCopy.Entry(op.getRequestPut().getValue(), revision));
      } else {
        entries.remove(op.getRequestDeleteRange().getKey().toStringUtf8());
      }
    }
    state = ClusterState.of(new MetaCopy(revision, entries)).orElseThrow();
    followers.forEach(follower -> follower.accept(state));
    return CompletableFuture.completedFuture(OptionalLong.of(revision));
  }

  @Override
  public CompletableFuture<Optional<NodeStatus>> status(int node, String address) {
    if (down.contains(node)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    NodeStatus.Builder status =
        NodeStatus.newBuilder()
            .setNode(node)
            .setIncarnation(state.nodes().get(node).getIncarnation())
            .setUptimeMillis(uptimeMillis)
            .setDiskUsableBytes(diskFree.getOrDefault(node, DISK));
    for (int group : state.groups().keySet()) {
      if (state.hostsOf(group).contains(node)) {
        status.addReplicas(replica(group, node));
      }
    }
    status.addAllReplicas(strayReplicas);
    troubles.getOrDefault(node, _ -> {}).accept(status);
    return CompletableFuture.completedFuture(Optional.of(status.build()));
  }

  /** The lowest running voter leads. A first election needs all voters, later ones a majority. */
  private ReplicaStatus replica(int group, int node) {
    List<Integer> voters = state.members(group).stream().map(Member::getNode).toList();
    List<Integer> up = voters.stream().filter(voter -> !down.contains(voter)).sorted().toList();
    boolean founding = state.groupSpecs().get(group).getState() == GroupState.GROUP_STATE_FOUNDING;
    int leader =
        up.size() >= (founding ? voters.size() : voters.size() / 2 + 1) ? up.getFirst() : 0;
    return ReplicaStatus.newBuilder()
        .setGroup(group)
        .setRole(leader == node ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
        .setLeader(leader)
        .addAllVoters(voters)
        .addAllPeers(
            up.stream()
                .filter(peer -> leader == node && peer != node)
                .map(peer -> PeerProgress.newBuilder().setNode(peer).setState("replicate").build())
                .toList())
        .setMembershipSettled(true)
        .setAppliedIndex(1)
        .setStateBytes(bytes.getOrDefault(group, 0L))
        .build();
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      int node, String address, ChangeMembersRequest request) {
    memberChanges.add(request);
    if (troubles.containsKey(request.getReplace().getReplacement().getNode())) {
      return new CompletableFuture<>();
    }
    GroupLayout.Builder group = state.groups().get(request.getGroup()).toBuilder();
    for (Member.Builder member : group.getMembersBuilder().getMembersBuilderList()) {
      if (member.getNode() == request.getReplace().getNode()) {
        AddMember added = request.getReplace().getReplacement();
        member.setNode(added.getNode()).setAddress(added.getAddress());
      }
    }
    apply(new StateChange(state).put(group.build()));
    return CompletableFuture.completedFuture(
        Optional.of(
            ChangeMembersProgress.newBuilder().setStage(ChangeStage.CHANGE_STAGE_DONE).build()));
  }

  public RouterEnvironment environment() {
    return new RouterEnvironment(
        () -> nowNanos,
        (delayNanos, action) -> {
          Task task = new Task(nowNanos + delayNanos, numbers++, action);
          tasks.add(task);
          return () -> tasks.remove(task);
        },
        new Random(1));
  }

  /** Returns an executor whose tasks run during {@link #pass}. */
  public Executor executor() {
    return action -> tasks.add(new Task(nowNanos, numbers++, action));
  }

  public void pass(Duration duration) {
    long until = nowNanos + duration.toNanos();
    while (!tasks.isEmpty() && tasks.peek().atNanos <= until) {
      Task task = tasks.remove();
      nowNanos = task.atNanos;
      task.action.run();
    }
    nowNanos = until;
  }

  public long millis() {
    return nowNanos / 1_000_000;
  }
}
