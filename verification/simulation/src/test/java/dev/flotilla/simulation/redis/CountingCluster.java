package dev.flotilla.simulation.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.env.SimulatedDisk.Operation;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RunObserver;
import dev.flotilla.simulation.world.RunObserver.ReadArrival;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Groups on three nodes and one Redis balancer, with default timings and no faults. The nodes lead
 * the groups in turn. There is no control plane, whose traffic would blur the counts.
 */
final class CountingCluster {
  /** What the cluster counts. All but the log entries are sums over the three nodes. */
  enum Cost {
    /** Batches of Raft messages between nodes, including heartbeats. */
    PEER_MESSAGES,
    /** The balancer's requests and their replies. Unlike a real stream, it sends each alone. */
    CLIENT_MESSAGES,
    LOG_FSYNCS,
    LOG_ENTRIES,
    /** Puts and deletes that the state machines hand to their write-back caches. */
    WRITTEN_RECORDS,
    /** Puts and deletes that reach the engines below the write-back caches. */
    STORED_RECORDS
  }

  private static final List<Integer> NODES = List.of(1, 2, 3);

  /** A cache and a log segment hold a whole run. The default sizes would only slow the start. */
  private static final int CACHE_BYTES = 4 << 20;

  private static final int SEGMENT_BYTES = 2 << 20;

  /** An fsync must take simulated time, so that concurrent writes gather behind it. */
  private static final long FSYNC_NANOS = 500_000;

  private static final long MAX_WAKE_DELAY_NANOS = 50_000;
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

  private final Map<Cost, Long> counts = new EnumMap<>(Cost.class);
  private final List<StateMachine> machines = new ArrayList<>();
  private final Map<Integer, KvEngine> stores = new TreeMap<>();
  private final List<Integer> groups;
  private final SplittableRandom random;
  final World world;
  final SimulatedRedisPort port;
  private final List<SimulatedRedisPort.Connection> links;
  private int unanswered;

  /** The size of the values that all state machines have handed to their write-back caches. */
  long writtenBytes;

  private long peerBytes;

  CountingCluster(long seed, int groupCount, int connections) {
    groups = IntStream.rangeClosed(1, groupCount).boxed().toList();
    world = new World(seed, plan(), this::openMachine, _ -> new PeerMessageCounter());
    world.hosts().forEach(this::start);
    groups.forEach(this::placeLeader);
    world.balancers().getFirst().router().learnLevel(Levels.NEWEST);
    random = new SplittableRandom(seed);
    port = newPort();
    links = Stream.generate(() -> port.connectLongLived(false)).limit(connections).toList();
  }

  /** Returns a Redis server that shares only the router with the others. */
  SimulatedRedisPort newPort() {
    return new SimulatedRedisPort(
        world,
        world.balancers().getFirst().process(),
        KvSettings.DEFAULT.maxValueBytes(),
        ValueSizes.INLINE,
        false,
        SimulatedRedisPort.JobMode.ORDINARY_WITHOUT_FAULTS,
        random);
  }

  /** Counts some of the records that one replica of the group has stored for a slot. */
  long countRecords(int group, int slot, Predicate<byte[]> isCounted) {
    var _ = settleAndCount();
    List<byte[]> keys = new ArrayList<>();
    stores.get(group).scan(new byte[0], (key, _) -> keys.add(key));
    return keys.stream().filter(key -> KeyCodec.slotOf(key) == slot).filter(isCounted).count();
  }

  /** Divides the operations among the connections, and returns all replies. */
  List<String> run(int operations, IntFunction<List<String>> commands) {
    Iterator<List<String>> unsent = IntStream.range(0, operations).mapToObj(commands).iterator();
    List<String> replies = new ArrayList<>();
    links.forEach(link -> sendNext(link, unsent, replies));
    runUntil("all operations are answered", () -> unanswered == 0);
    return replies;
  }

  /**
   * Finishes the work that follows the replies, flushes, and returns the counts since the start.
   */
  Map<Cost, Long> settleAndCount() {
    runUntil(
        "all transactions and entries are finished",
        () -> port.isIdle() && groups.stream().allMatch(this::isSettled));
    machines.forEach(StateMachine::flush);
    counts.put(Cost.CLIENT_MESSAGES, world.network().connectionMessageCount());
    counts.put(
        Cost.LOG_ENTRIES,
        groups.stream().mapToLong(group -> world.leaderStatus(group).lastIndex()).sum());
    assertThat(counts).containsKeys(Cost.values());
    return new EnumMap<>(counts);
  }

  /** Returns the size of all Raft messages so far, which carry each log entry twice. */
  long peerBytes() {
    return peerBytes;
  }

  private ClusterPlan plan() {
    SortedMap<Integer, SortedSet<Integer>> members = new TreeMap<>();
    groups.forEach(group -> members.put(group, new TreeSet<>(NODES)));
    return new ClusterPlan(
        new Topology(NODES.size(), members, 1),
        RaftOptions.DEFAULT.withQuiesce(true),
        new WalOptions(SEGMENT_BYTES),
        NodeOptions.Limits.DEFAULT,
        SnapshotExchange.Options.DEFAULT,
        /* driftPerMillion= */ 0,
        MAX_WAKE_DELAY_NANOS,
        /* restartMillis= */ 1_000);
  }

  private void start(Host host) {
    host.disk()
        .setFaults((operation, path) -> {
          if (operation == Operation.SYNC && path.startsWith("wal/")) {
            count(Cost.LOG_FSYNCS);
            host.diskFaults().before(operation, path);
          }
        });
    host.diskFaults().setSyncNanos(FSYNC_NANOS);
    host.start();
  }

  /** Groups with the same leader share messages and fsyncs, so the seed must not place leaders. */
  private void placeLeader(int group) {
    int node = NODES.get((group - 1) % NODES.size());
    runUntil("the group has a leader", () -> isSettled(group));
    var _ =
        world
            .leader(group)
            .runtime()
            .transferLeadership(
                TransferLeadershipRequest.newBuilder().setGroup(group).setTarget(node).build());
    runUntil("the leader has moved", () -> isSettled(group) && world.leader(group).id() == node);
  }

  private StateMachine openMachine(Host host, int group, String directory) {
    KvEngine store = counting(Cost.STORED_RECORDS, new InMemoryEngine(host.disk(), directory));
    stores.put(group, store);
    KvEngine cache =
        new WriteBackEngine(store, Runnable::run, CACHE_BYTES, KvStateMachine.SCANNED_PREFIX);
    KvOptions options =
        new KvOptions(
            1, world.topology().slots().ranges(group), KvSettings.DEFAULT, SweepMode.PACED);
    machines.add(new KvStateMachine(counting(Cost.WRITTEN_RECORDS, cache), options));
    return machines.getLast();
  }

  private KvEngine counting(Cost cost, KvEngine engine) {
    InvocationHandler counter =
        (_, method, arguments) -> {
          if (arguments != null && arguments[0] instanceof KvEngine.KvWrites writes) {
            writes.replay((_, value) -> {
              count(cost);
              writtenBytes += cost == Cost.WRITTEN_RECORDS ? value.length : 0;
            });
          }
          return method.invoke(engine, arguments);
        };
    return (KvEngine)
        Proxy.newProxyInstance(
            KvEngine.class.getClassLoader(), new Class<?>[] {KvEngine.class}, counter);
  }

  private void count(Cost cost) {
    counts.merge(cost, 1L, Long::sum);
  }

  private void sendNext(
      SimulatedRedisPort.Connection link, Iterator<List<String>> unsent, List<String> replies) {
    if (!unsent.hasNext()) {
      return;
    }
    List<String> lines = unsent.next();
    unanswered++;
    link.send(
        lines,
        lines.size(),
        0,
        received -> {
          unanswered--;
          assertThat(received).hasSameSizeAs(lines);
          received.forEach(reply -> replies.add(RedisText.of(reply)));
          sendNext(link, unsent, replies);
        });
  }

  private boolean isSettled(int group) {
    CoreStatus leader = world.leaderStatus(group);
    return leader != null
        && world.hosts().stream()
            .map(host -> host.stateMachine(group))
            .allMatch(machine ->
                machine.applied().index() == leader.lastIndex() && machine.unfinished().isEmpty());
  }

  void runUntil(String goal, BooleanSupplier isReached) {
    long deadline = world.timeline().nowNanos() + TIMEOUT_NANOS;
    while (!isReached.getAsBoolean()) {
      if (!world.timeline().step(deadline)) {
        throw new AssertionError("timed out waiting until " + goal);
      }
      if (world.violation() != null) {
        throw world.violation();
      }
    }
  }

  /** Replaces the invariant checker, whose audits would read all keys through the caches. */
  private final class PeerMessageCounter implements RunObserver {
    @Override
    public void onSend(Host host, MessageBatch batch) {
      count(Cost.PEER_MESSAGES);
      peerBytes += batch.getSerializedSize();
    }

    @Override
    public void onSendBulk(Host host, int toNode, BulkMessage message) {
      count(Cost.PEER_MESSAGES);
    }

    @Override
    public void onEnded(Host host, String how) {
      throw new AssertionError("n" + host.id() + " ended: " + how);
    }

    @Override
    public void onStarted(Host host) {}

    @Override
    public void onReplicaDelete(Host host, int group) {}

    @Override
    public void afterPass(Host host, String thread) {}

    @Override
    public void onReceive(Host host, MessageBatch batch) {}

    @Override
    public ReadArrival onReadArrival(Host host, int group) {
      return new ReadArrival(0, 0, 0, 0);
    }

    @Override
    public void onReadReply(Host host, int group, ReadArrival arrival) {}

    @Override
    public Consumer<Reply> onRollCall(Host host, int group) {
      return _ -> {};
    }

    @Override
    public void onAcknowledged(int group, long index) {}

    @Override
    public void onRequestFailed(ErrorCode error) {}

    @Override
    public StateMachine withChecks(Host host, int group, StateMachine machine) {
      return machine;
    }
  }
}
