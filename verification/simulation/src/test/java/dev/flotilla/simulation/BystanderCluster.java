package dev.flotilla.simulation;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.raft.v1.AppendEntries;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.world.ClusterPlan;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RunObserver;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Three nodes whose work {@linkplain WorkCosts costs time}, each with one thread for its state
 * machines. Node n leads group n.
 */
public final class BystanderCluster {
  public static final long MILLI = 1_000_000;
  private static final List<Integer> IDS = List.of(1, 2, 3);
  private static final int CACHE_BYTES = 256 << 10;

  public final World world;
  private final IntFunction<Costs> costs;
  private ObjIntConsumer<Host> onSnapshotBytes = (_, _) -> {};
  private BiConsumer<Host, AppendEntries> onAppend = (_, _) -> {};

  public record Costs(long recordNanos, long diskReadNanos) {
    /** A step of an expiry, which removes 64 keys, then takes about 2.5 ms. */
    public static final Costs USUAL = new Costs(/* recordNanos= */ 10_000, /* diskReadNanos= */ 0);

    public static final Costs SLOW_CPU = new Costs(50_000, 0);
  }

  public BystanderCluster(long seed, IntFunction<Costs> costsByNode) {
    this(seed, costsByNode, Levels.NEWEST);
  }

  /** Creates a cluster whose balancer knows of the given feature level. */
  public BystanderCluster(long seed, IntFunction<Costs> costsByNode, int level) {
    this(seed, costsByNode, level, List.of());
  }

  /** Creates a cluster that also has these MVCC groups. A metadata group brings a control plane. */
  BystanderCluster(long seed, IntFunction<Costs> costsByNode, int level, List<Integer> mvccGroups) {
    this(seed, costsByNode, level, mvccGroups, NodeOptions.Limits.DEFAULT);
  }

  BystanderCluster(
      long seed,
      IntFunction<Costs> costsByNode,
      int level,
      List<Integer> mvccGroups,
      NodeOptions.Limits limits) {
    costs = costsByNode;
    SortedMap<Integer, SortedSet<Integer>> groups = new TreeMap<>();
    IDS.forEach(group -> groups.put(group, new TreeSet<>(IDS)));
    mvccGroups.forEach(group -> groups.put(group, new TreeSet<>(IDS)));
    ClusterPlan plan =
        new ClusterPlan(
            new Topology(IDS.size(), groups, 1),
            RaftOptions.DEFAULT,
            new WalOptions(2 << 20),
            limits,
            SnapshotExchange.Options.DEFAULT,
            /* driftPerMillion= */ 0,
            /* maxWakeDelayNanos= */ 50_000,
            /* restartMillis= */ 1_000);
    world = new World(seed, plan, this::open, _ -> ignoringObserver());
    if (plan.topology().hasMetadataGroup()) {
      new SimulatedControlPlane(
              world, new MetadataChecker(world.coverage()), KvSettings.DEFAULT.toProto(), null)
          .useDefaultMoveSettings();
    }
    world.hosts().forEach(Host::start);
    world.balancers().getFirst().router().learnLevel(level);
    IDS.forEach(group -> placeLeader(group, /* node= */ group));
  }

  /**
   * The invariant checker is left out, because its audits would read all keys through the caches.
   */
  private RunObserver ignoringObserver() {
    InvocationHandler ignore =
        (_, method, arguments) ->
            switch (method.getName()) {
              case "withChecks" -> arguments[2];
              case "onReadArrival" -> new RunObserver.ReadArrival(0, 0, 0, 0);
              case "onRollCall" -> (Consumer<Reply>) _ -> {};
              case "onSend" -> {
                ((MessageBatch) arguments[1])
                    .getMessagesList().stream()
                        .filter(message -> message.getGroup() == 1 && message.hasAppendEntries())
                        .map(RaftMessage::getAppendEntries)
                        .forEach(append -> onAppend.accept((Host) arguments[0], append));
                yield null;
              }
              case "onSendBulk" -> {
                if (arguments[2] instanceof BulkMessage message && message.hasChunk()) {
                  onSnapshotBytes.accept((Host) arguments[0], message.getChunk().getData().size());
                }
                yield null;
              }
              default -> null;
            };
    return (RunObserver)
        Proxy.newProxyInstance(
            RunObserver.class.getClassLoader(), new Class<?>[] {RunObserver.class}, ignore);
  }

  /** Reports a violation if a leader would hold back a command for which other clients wait. */
  public void requireNeverHeldBack(Predicate<byte[]> isAwaited) {
    world.setRequestFilter((_, _, request, onReply, send) -> {
      ByteString command = request.getCommand();
      if (IDS.contains(request.getGroup())
          && isAwaited.test(command.toByteArray())
          && !request.getBackground().isEmpty()) {
        world.report(
            new Violation("clients do not notice maintenance", "an awaited step is paced"));
      }
      send.accept(onReply);
    });
  }

  /** Reports the sender and the size of each chunk of a snapshot. */
  void onSnapshotBytes(ObjIntConsumer<Host> listener) {
    onSnapshotBytes = listener;
  }

  /** Reports the sender of each append of group 1. */
  void onAppend(BiConsumer<Host, AppendEntries> listener) {
    onAppend = listener;
  }

  private StateMachine open(Host host, int group, String directory) {
    Costs cost = costs.apply(host.id());
    boolean isMvcc = host.world().isMvccGroup(group);
    KvEngine engine =
        new WorkCosts(host, cost.recordNanos, cost.diskReadNanos)
            .engine(
                new InMemoryEngine(host.disk(), directory),
                Runnable::run,
                CACHE_BYTES,
                isMvcc ? MvccStateMachine.SCANNED_PREFIX : KvStateMachine.SCANNED_PREFIX);
    if (isMvcc) {
      return new MvccStateMachine(engine, MvccSettings.DEFAULT, /* proposesPacing= */ true);
    }
    return new KvStateMachine(
        engine,
        new KvOptions(
            1, world.topology().slots().ranges(group), KvSettings.DEFAULT, SweepMode.PACED));
  }

  void placeLeader(int group, int node) {
    runUntil("the group has its slots", () -> isServing(group));
    var _ =
        world
            .leader(group)
            .runtime()
            .transferLeadership(
                TransferLeadershipRequest.newBuilder().setGroup(group).setTarget(node).build());
    runUntil("the leader has moved", () -> isServing(group) && world.leader(group).id() == node);
  }

  private boolean isServing(int group) {
    return world.leader(group) != null
        && world.hosts().stream()
            .allMatch(host -> host.stateMachine(group).outOfService().isEmpty());
  }

  public long now() {
    return world.timeline().nowNanos();
  }

  /** Returns so many keys with this prefix, of the chosen groups. */
  List<ByteString> keys(String prefix, int count, IntPredicate groups) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> ByteString.copyFromUtf8(prefix + i))
        .filter(key -> groups.test(world.topology().slots().groupOf(Slots.of(key))))
        .limit(count)
        .toList();
  }

  /** Returns the number of keys on the replica that has the most, summed over the groups. */
  public long storedKeys() {
    return IDS.stream()
        .mapToLong(group ->
            world.hosts().stream()
                .mapToLong(host -> host.stateMachine(group).size().keys())
                .max()
                .orElseThrow())
        .sum();
  }

  /** Returns whether no replica has a step of cleanup that is due at once. */
  public boolean isCleanedUp() {
    return world.hosts().stream()
        .flatMap(host -> host.groups().stream().map(host::stateMachine))
        .flatMap(machine -> machine.wake().stream())
        .allMatch(wake -> wake.atMillis() != 0);
  }

  static KvRequest.Write put(ByteString key, long expiresAtMillis) {
    return put(key, /* valueBytes= */ 100, expiresAtMillis);
  }

  static KvRequest.Write put(ByteString key, int valueBytes, long expiresAtMillis) {
    Put.Builder put =
        Put.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[valueBytes]));
    return new KvRequest.Write(
        Command.newBuilder().setPut(put.setExpiresAtMillis(expiresAtMillis)));
  }

  static KvRequest get(ByteString key) {
    return KvRequest.Read.ofValue(key.toByteArray(), 1_000, KvRequest.Consistency.LINEARIZABLE);
  }

  void load(List<ByteString> keys, long expiresAtMillis) {
    for (int from = 0; from < keys.size(); from += 100) {
      List<KvRequest.Write> puts =
          keys.subList(from, Math.min(keys.size(), from + 100)).stream()
              .map(key -> put(key, expiresAtMillis))
              .toList();
      List<CompletableFuture<KvAnswer>> answers =
          world.balancers().getFirst().router().executeAll(puts, CallOptions.DEFAULT);
      runUntil("the keys are written", () -> answers.stream().allMatch(CompletableFuture::isDone));
      answers.forEach(answer -> requireSuccess(answer.join()));
    }
  }

  private void requireSuccess(KvAnswer answer) {
    if (answer instanceof KvAnswer.Failed failed) {
      world.report(new Violation("no request fails", failed.toString()));
    }
  }

  /** Sends a request that must succeed. */
  CompletableFuture<KvAnswer> send(KvRequest request) {
    return world
        .balancers()
        .getFirst()
        .router()
        .execute(request, CallOptions.DEFAULT)
        .whenComplete((answer, _) -> requireSuccess(answer));
  }

  <T> T await(CompletableFuture<T> request) {
    runUntil("the request is answered", request::isDone);
    return request.join();
  }

  /** Starts clients that each send their next request after a reply; returns a count of replies. */
  long[] startClients(int clients, long untilNanos, Supplier<KvRequest> requests) {
    long[] replies = {0};
    for (int i = 0; i < clients; i++) {
      keepSending(untilNanos, requests, replies);
    }
    return replies;
  }

  private void keepSending(long untilNanos, Supplier<KvRequest> requests, long[] replies) {
    if (now() < untilNanos) {
      var _ =
          send(requests.get())
              .thenRun(() -> {
                replies[0]++;
                keepSending(untilNanos, requests, replies);
              });
    }
  }

  /** Runs until background work is done, which must be within so long of its start. */
  public void awaitWork(BooleanSupplier isDone, long startNanos, long limitMillis) {
    while (!isDone.getAsBoolean() && now() - startNanos <= limitMillis * MILLI) {
      runFor(10 * MILLI);
    }
    requireAtMost("the work's duration", now() - startNanos, (double) limitMillis);
  }

  static void requireAtMost(String what, long nanos, double limitMillis) {
    if ((double) nanos / MILLI > limitMillis) {
      throw new Violation(
          "clients do not notice maintenance",
          "%s is %d µs, over %s ms".formatted(what, nanos / 1_000, limitMillis));
    }
  }

  public void runFor(long nanos) {
    long until = now() + nanos;
    world.timeline().at(until, () -> {});
    runUntil("the time has passed", () -> now() >= until);
  }

  public void runUntil(String goal, BooleanSupplier isReached) {
    long deadline = now() + 60_000 * MILLI;
    while (!isReached.getAsBoolean()) {
      if (!world.timeline().step(deadline)) {
        throw new Violation("maintenance ends", "timed out waiting until " + goal);
      }
      if (world.violation() != null) {
        throw world.violation();
      }
    }
  }
}
