package dev.flotilla.raft.node;

import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.BackupHandler;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.SeededStreams;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.log.BackgroundWork;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.recovery.NodeRecovery;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Nodes without threads on one clock, in-memory disks and an in-memory network, all driven by
 * {@link #step}: the same seed gives the same run.
 */
final class RuntimeCluster implements AutoCloseable {
  static final int GROUP = 1;

  /** Small limits, so that rare paths are common. */
  static final NodeOptions.Limits LIMITS =
      new NodeOptions.Limits(
          1 << 20, 1_000, 8 << 20, 16 << 10, 32 << 10, 200, 4 << 10, 1 << 20, 2_000, 0);

  static final RaftOptions WITH_LEASES =
      new RaftOptions(
          RaftOptions.DEFAULT.heartbeatNanos(),
          RaftOptions.DEFAULT.electionTimeoutMinNanos(),
          RaftOptions.DEFAULT.electionTimeoutMaxNanos(),
          RaftOptions.DEFAULT.leaderLostElectionNanos(),
          RaftOptions.DEFAULT.maxAppendBytes(),
          RaftOptions.DEFAULT.maxInflightBytes(),
          RaftOptions.DEFAULT.maxInflightAppends(),
          RaftOptions.DEFAULT.maxUncommittedBytes(),
          RaftOptions.DEFAULT.maxCachedBytes(),
          RaftOptions.DEFAULT.transferTimeoutNanos(),
          /* leaseReads= */ true,
          RaftOptions.DEFAULT.leaseMarginNanos(),
          /* quiesce= */ false);

  /** One node: the state that survives restarts, and the current runtime if the node is up. */
  static final class Node {
    final int id;
    SimulatedDisk disk = new SimulatedDisk();
    final Membership founders;
    NodeMemory memory = NodeMemory.unlimited();
    boolean isNew = true;
    final List<String> fatal = new ArrayList<>();
    final Map<Integer, RegisterMachine> machines = new TreeMap<>();
    private @Nullable NodeRuntime assembly;
    private int lives;
    boolean paused;
    boolean applierPaused;

    /** How far this node's wall clock is ahead of the others. */
    long wallAheadMillis;

    /**
     * The time until which the node's event loop is blocked on the disk. The loop's clock runs
     * ahead of the cluster's meanwhile.
     */
    private long busyUntilNanos = Long.MIN_VALUE;

    Node(int id, Membership founders) {
      this.id = id;
      this.founders = founders;
    }

    boolean isUp() {
      return assembly != null;
    }

    NodeRuntime assembly() {
      if (assembly == null) {
        throw new AssertionError("node " + id + " is down");
      }
      return assembly;
    }
  }

  final ManualClock clock = new ManualClock();
  final MemoryNetwork network;
  final Map<Integer, Node> nodes = new TreeMap<>();
  final RecordingClient client = new RecordingClient();
  private final SplittableRandom random;
  private final long seed;
  private final List<Integer> groups;
  private final Map<Integer, String> addresses = new LinkedHashMap<>();
  NodeOptions.Limits limits = LIMITS;
  WalOptions walOptions = new WalOptions(16 << 10);
  RaftOptions raft = RaftOptions.DEFAULT;
  SnapshotExchange.Options snapshots = new SnapshotExchange.Options(1 << 10, 4, 0, 2_000_000_000L);
  Supplier<NodeMemory> memory = NodeMemory::unlimited;
  int maxCommandBytes = 64 << 10;
  boolean genesis;

  /** How long each fsync of a loop takes, for nodes that start from now on. */
  long syncNanos;

  /** The node whose event loop is currently running, or null. */
  private @Nullable Node passing;

  RuntimeCluster(long seed, int size, int groupCount) {
    this.seed = seed;
    this.random = new SplittableRandom(seed);
    this.network = new MemoryNetwork(clockOf(null), random.split());
    this.groups = IntStream.rangeClosed(1, groupCount).boxed().toList();
    Membership founders =
        Membership.ofVoters(IntStream.rangeClosed(1, size).boxed().collect(Collectors.toSet()));
    for (int id = 1; id <= size; id++) {
      nodes.put(id, new Node(id, founders));
      addresses.put(id, address(id));
    }
  }

  static String address(int id) {
    return "host" + id + ":700" + id;
  }

  /** Starts a new node with an empty membership, so that it waits to be added to its groups. */
  void join(int id) throws IOException {
    nodes.put(id, new Node(id, Membership.EMPTY));
    start(id);
  }

  /**
   * Erases the disk of a stopped node.
   *
   * @param isNew whether the node's next start wrongly treats its groups as new
   */
  void wipe(int id, boolean isNew) {
    Node node = nodes.get(id);
    node.disk = new SimulatedDisk();
    node.isNew = isNew;
    node.machines.clear();
  }

  static RuntimeCluster ofThree() throws IOException {
    return new RuntimeCluster(1, 3, 1).startAll();
  }

  RuntimeCluster startAll() throws IOException {
    for (int id : nodes.keySet()) {
      start(id);
    }
    return this;
  }

  private long nanoTime() {
    return Math.max(clock.nanoTime(), passing == null ? Long.MIN_VALUE : passing.busyUntilNanos);
  }

  private Clock clockOf(@Nullable Node node) {
    return new Clock() {
      @Override
      public long nanoTime() {
        return RuntimeCluster.this.nanoTime();
      }

      @Override
      public long wallMillis() {
        return clock.wallMillis() + (node == null ? 0 : node.wallAheadMillis);
      }
    };
  }

  /** A disk, or a file of it, whose fsync takes {@link #syncNanos}. */
  private <T> T slow(Class<T> type, T real) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("sync") && passing != null) {
            passing.busyUntilNanos = nanoTime() + syncNanos;
          }
          try {
            Object result = method.invoke(real, arguments);
            return result instanceof DiskFile file ? slow(DiskFile.class, file) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  // ---------------------------------------------------------------- lifecycle

  ReplicaSpec spec(int id, int group, Membership founders, boolean isNew) {
    Node node = nodes.get(id);
    return new ReplicaSpec(
        group,
        "g" + group,
        founders,
        isNew,
        maxCommandBytes,
        directory -> {
          RegisterMachine machine = new RegisterMachine(node.disk, directory, genesis);
          node.machines.put(group, machine);
          return machine;
        });
  }

  void start(int id) throws IOException {
    Node node = nodes.get(id);
    List<ReplicaSpec> specs =
        groups.stream().map(group -> spec(id, group, node.founders, node.isNew)).toList();
    NodeOptions options =
        new NodeOptions(id, "n" + id, "test", addresses, raft, walOptions, snapshots, limits);
    node.memory = memory.get();
    NodeEnvironment env =
        new NodeEnvironment(
            clockOf(node),
            syncNanos == 0 ? node.disk : slow(Disk.class, node.disk),
            network.port(id),
            new SeededStreams(seed * 1_000_003 + id * 1_009L + node.lives),
            node.memory);
    node.assembly =
        NodeRecovery.recover(
            options,
            env,
            specs,
            (code, reason, cause) -> node.fatal.add(code + " " + reason),
            BackgroundWork.INLINE);
    node.lives++;
    node.paused = false;
    env.transport().start(node.assembly().receiver());
  }

  /** Simulates a power loss, which keeps a random part of the unsynced data. */
  void powerLoss(int id) {
    Node node = nodes.get(id);
    node.disk.crash(random.split());
    end(node);
  }

  /** Simulates killing the process, which keeps all written data. */
  void kill(int id) {
    Node node = nodes.get(id);
    node.disk.kill();
    end(node);
  }

  private void end(Node node) {
    network.drop(node.id);
    node.assembly = null;
  }

  @Override
  public void close() {
    for (Node node : nodes.values()) {
      if (node.assembly != null) {
        node.assembly.close();
      }
    }
  }

  // ---------------------------------------------------------------- time

  /**
   * Advances the clock by half a millisecond, delivers due messages and runs each runnable node
   * once.
   */
  void step() {
    clock.advanceNanos(500_000);
    network.deliver();
    for (Node node : nodes.values()) {
      if (node.assembly != null && !node.paused && node.busyUntilNanos <= clock.nanoTime()) {
        passing = node;
        node.assembly.loop().pass();
        passing = null;
        if (!node.applierPaused) {
          apply(node.assembly);
        }
        node.assembly.snapshots().pass();
      }
    }
  }

  private static void apply(NodeRuntime node) {
    node.applier().workers().forEach(ApplyExecutor.Worker::pass);
  }

  void run(long millis) {
    for (long i = 0; i < 2 * millis; i++) {
      step();
    }
  }

  void await(String what, BooleanSupplier condition) {
    await(what, 20_000, condition);
  }

  void await(String what, long millis, BooleanSupplier condition) {
    for (long i = 0; i < 2 * millis; i++) {
      if (condition.getAsBoolean()) {
        return;
      }
      step();
    }
    throw new AssertionError("not within " + millis + " ms: " + what + "\n" + describe());
  }

  <T> T await(CompletableFuture<T> answer) {
    await("an answer", answer::isDone);
    return answer.join();
  }

  BackupHandler backup(int id) {
    return nodes.get(id).assembly().backup();
  }

  private String describe() {
    return nodes.values().stream()
        .map(node -> node.isUp() ? status(node.id).toString() : "node " + node.id + " is down")
        .collect(Collectors.joining("\n"));
  }

  // ---------------------------------------------------------------- inspection

  /** Returns a node's status without state hashes, so that the applier does not have to run. */
  NodeStatus status(int id) {
    CompletableFuture<NodeStatus> answer = nodes.get(id).assembly().status(false);
    if (syncNanos > 0) {
      return await(answer); // the loop may be waiting for its disk
    }
    nodes.get(id).assembly().loop().pass();
    return answer.join();
  }

  NodeStatus hashedStatus(int id) {
    CompletableFuture<NodeStatus> answer = nodes.get(id).assembly().status(true);
    nodes.get(id).assembly().loop().pass();
    apply(nodes.get(id).assembly());
    return answer.join();
  }

  ReplicaStatus replica(int id, int group) {
    return of(status(id), group);
  }

  ReplicaStatus hashedReplica(int id, int group) {
    return of(hashedStatus(id), group);
  }

  private static ReplicaStatus of(NodeStatus status, int group) {
    return status.getReplicasList().stream()
        .filter(replica -> replica.getGroup() == group)
        .findFirst()
        .orElseThrow();
  }

  /** The group's leader of the highest term among the nodes that run, or 0. */
  int leaderNow(int group) {
    int leader = 0;
    long term = 0;
    for (Node node : nodes.values()) {
      if (node.isUp() && !node.paused && node.fatal.isEmpty()) {
        ReplicaStatus replica = replica(node.id, group);
        if (replica.getRole() == Role.ROLE_LEADER && replica.getTerm() > term) {
          leader = node.id;
          term = replica.getTerm();
        }
      }
    }
    return leader;
  }

  /**
   * Waits until the group has a leader and is initialized, after which it tolerates losing a node.
   * Returns the leader.
   */
  int awaitLeader(int group) {
    await("a leader of group " + group, () -> leaderNow(group) != 0 && knowInitialised(group));
    return leaderNow(group);
  }

  private boolean knowInitialised(int group) {
    return replica(leaderNow(group), group).getMembersList().stream()
        .filter(MemberStatus::getVoter)
        .map(member -> nodes.get(member.getNode()))
        .filter(node -> node.isUp() && !node.paused && node.fatal.isEmpty())
        .allMatch(node -> replica(node.id, group).getMembershipIndex() > 0);
  }

  int awaitLeaderOtherThan(int id) {
    await("another leader", () -> leaderNow(GROUP) != 0 && leaderNow(GROUP) != id);
    return leaderNow(GROUP);
  }

  /** Waits until another node leads, even if {@code old} still considers itself the leader. */
  int awaitNewLeaderWhile(int old) {
    await(
        "a leader beside node " + old,
        () ->
            nodes.keySet().stream()
                .anyMatch(id ->
                    id != old
                        && nodes.get(id).isUp()
                        && replica(id, GROUP).getRole() == Role.ROLE_LEADER));
    return nodes.keySet().stream()
        .filter(id -> id != old && nodes.get(id).isUp())
        .filter(id -> replica(id, GROUP).getRole() == Role.ROLE_LEADER)
        .findFirst()
        .orElseThrow();
  }

  int followerOf(int leader) {
    return nodes.keySet().stream().filter(id -> id != leader).findFirst().orElseThrow();
  }

  void awaitEqualStates(int group) {
    awaitEqualStates(group, nodes.keySet());
  }

  void awaitEqualStates(int group, Set<Integer> members) {
    await("equal states", () -> statesAreEqual(group, members));
  }

  boolean statesAreEqual(int group) {
    return statesAreEqual(group, nodes.keySet());
  }

  private boolean statesAreEqual(int group, Set<Integer> members) {
    TreeSet<String> states = new TreeSet<>();
    for (int id : members) {
      ReplicaStatus replica = hashedReplica(id, group);
      states.add(replica.getAppliedIndex() + " " + replica.getStateHash());
    }
    return states.size() == 1;
  }

  // ---------------------------------------------------------------- requests

  long command(int id, String text) {
    return client.command(nodes.get(id).assembly()::submit, GROUP, text);
  }

  long query(int id, String text) {
    return client.query(nodes.get(id).assembly()::submit, GROUP, text);
  }

  Reply awaitReply(long request) {
    await("an answer to request " + request, () -> client.isAnswered(request));
    return client.reply(request);
  }

  /** Writes through the current leader, and insists on success. */
  Reply write(String text) {
    Reply reply = awaitReply(command(awaitLeader(GROUP), text));
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      throw new AssertionError(text + ": " + reply);
    }
    return reply;
  }

  String read(String text) {
    Reply reply = awaitReply(query(awaitLeader(GROUP), text));
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      throw new AssertionError(text + ": " + reply);
    }
    return reply.getResult().toStringUtf8();
  }
}
