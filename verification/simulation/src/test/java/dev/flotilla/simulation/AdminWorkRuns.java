package dev.flotilla.simulation;

import static dev.flotilla.simulation.BystanderCluster.Costs.SLOW_CPU;
import static dev.flotilla.simulation.BystanderCluster.Costs.USUAL;
import static dev.flotilla.simulation.BystanderCluster.MILLI;
import static dev.flotilla.simulation.BystanderCluster.put;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.move.MoveSettings;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SetQuotas;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.simulation.control.SimulatedNodeCalls;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Runs that bound what a {@link SimulatedBystander} feels of the work that operators cause, and how
 * long the work takes. Each throws a {@link Violation} if a bound is exceeded.
 */
public final class AdminWorkRuns {
  private static final long TIMEOUT_NANOS = 5_000 * MILLI;
  private static final int MOVED_KEYS = 12_000;
  private static final int SNAPSHOT_BYTES = 20 << 20;
  private static final long NANOS_PER_SENT_BYTE = 25;

  private AdminWorkRuns() {}

  public static void move(long seed) {
    BystanderCluster cluster = withFullSlot(seed);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    cluster.requireNeverHeldBack(bytes ->
        Messages.parse(MoveCommand.parser(), bytes) instanceof MoveCommand step
            && (step.hasFreeze()
                || step.getImportPage().getPage().hasSeal()
                || step.hasActivate()));
    bystander.stopWhen(startMove(cluster), 5_000).requireMeanAndP99(3, 25);
  }

  /** Each group gets 50 requests per second. */
  public static void moveBesideSmallApplication(long seed) {
    BystanderCluster cluster = withFullSlot(seed);
    SimulatedBystander bystander =
        new SimulatedBystander(cluster, seed, _ -> true).startAndWarmUp(/* perSecond= */ 150);
    bystander.stopWhen(startMove(cluster), 2_150).requireMeanAndP99(3.5, 30);
  }

  /** Clients always wait, so the move gets only its least share. */
  public static void moveUnderSaturation(long seed) {
    BystanderCluster cluster = withFullSlot(seed, SLOW_CPU, MOVED_KEYS / 4);
    List<ByteString> keys = cluster.keys("mine:", SimulatedBystander.KEYS, group -> group == 1);
    int[] sent = {0};
    cluster.startClients(
        /* clients= */ 100,
        Long.MAX_VALUE,
        () -> BystanderCluster.put(keys.get(sent[0]++ % keys.size()), 0));
    cluster.awaitWork(startMove(cluster), cluster.now(), 4_800);
  }

  /** The first freeze arrives too late, so the slot is copied again. */
  public static void moveAfterTimedOutHandover(long seed) {
    BystanderCluster cluster = withFullSlot(seed);
    boolean[] wasDelayed = {false};
    cluster.world.setRequestFilter((from, _, request, onReply, send) -> {
      MoveCommand step = Messages.parse(MoveCommand.parser(), request.getCommand().toByteArray());
      if (!wasDelayed[0] && request.getGroup() == 1 && step != null && step.hasFreeze()) {
        wasDelayed[0] = true;
        from.after(2 * MoveSettings.DEFAULT.freezeLimit().toNanos(), () -> send.accept(onReply));
      } else {
        send.accept(onReply);
      }
    });
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    BooleanSupplier hasMoved = startMove(cluster);
    cluster.runUntil("the handover begins", () -> wasDelayed[0]);
    bystander.restartMeasurement();
    bystander.stopWhen(hasMoved, 7_000).requireMeanAndP99(2.5, 20);
  }

  /**
   * Returns a cluster with many keys in the first slot that {@link #startMove} takes from group 1.
   */
  static BystanderCluster withFullSlot(long seed) {
    return withFullSlot(seed, USUAL, MOVED_KEYS);
  }

  private static BystanderCluster withFullSlot(long seed, BystanderCluster.Costs costs, int keys) {
    BystanderCluster cluster =
        new BystanderCluster(seed, _ -> costs, Levels.NEWEST, List.of(Topology.METADATA_GROUP));
    List<RingGroup> ring = new ArrayList<>(cluster.world.topology().ringGroups());
    ring.set(2, new RingGroup(3, "g3", 2));
    SlotTable after = Ring.table(ring, 1);
    int slot =
        slotsOf(cluster, 1).stream()
            .filter(each -> after.groupOf(each) == 3)
            .findFirst()
            .orElseThrow();
    int tag = 0;
    while (Slots.of(ByteString.copyFromUtf8("{" + tag + "}")) != slot) {
      tag++;
    }
    cluster.load(cluster.keys("{" + tag + "}", keys, _ -> true), 0);
    return cluster;
  }

  /** Doubles the weight of group 3. The result tells whether group 1 has deleted the full slot. */
  static BooleanSupplier startMove(BystanderCluster cluster) {
    RouterProcess process = cluster.world.balancers().getFirst().process();
    ClusterOperations operations =
        new ClusterOperations(
            StateStore.backedBy(process.metaStore()),
            new SimulatedNodeCalls(cluster.world, process, status -> status),
            () -> cluster.now() / MILLI);
    cluster.await(operations.setWeight("g3", 2, ChangeOptions.DEFAULT));
    KvStateMachine source = (KvStateMachine) cluster.world.host(1).stateMachine(/* group= */ 1);
    return () -> source.stats().keys() <= SimulatedBystander.KEYS;
  }

  private static List<Integer> slotsOf(BystanderCluster cluster, int group) {
    SlotTable table = cluster.world.topology().slots();
    return IntStream.range(0, Slots.COUNT)
        .filter(slot -> table.groupOf(slot) == group)
        .boxed()
        .toList();
  }

  /** One step of the scan is in flight at a time, as from a balancer. */
  public static void sizeScan(long seed) {
    sizeScan(seed, /* freeBytes= */ -1);
  }

  /** The scan frees no space, so a filling disk does not hurry it. */
  public static void sizeScanOnFillingDisk(long seed) {
    sizeScan(seed, NodeOptions.Limits.DEFAULT.diskReserveBytes() * 3 / 2);
  }

  private static void sizeScan(long seed, long freeBytes) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> SLOW_CPU);
    cluster.world.host(1).setFreeBytes(freeBytes);
    cluster.load(cluster.keys("page:", 6_000, group -> group == 1), 0);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    List<Integer> slots = slotsOf(cluster, 1);
    SizeSums sums = SizeSums.getDefaultInstance();
    for (int done = 0; done < slots.size(); done += sums.getSlotsDone()) {
      SizeStep.Builder step = SizeStep.newBuilder().addAllSlots(slots.subList(done, slots.size()));
      KvRequest request = new KvRequest.Sizes(step.setResumeKey(sums.getResumeKey()).build());
      sums = ((KvAnswer.KeySizes) cluster.await(cluster.send(request))).sums();
    }
    if (cluster.world.host(1).runtime().budget().debt(BackgroundKind.SIZE_SCAN) > 0.1) {
      throw new Violation("clients do not notice maintenance", "a size scan counts as urgent");
    }
    bystander.stopWhen(() -> true, 3_000).requireMeanAndP99(1.6, 10);
  }

  /** A group counts the keys of a new quota. */
  public static void quotaCount(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    cluster.load(cluster.keys("page:", 12_000, group -> group == 1), 0);
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    QuotaRule.Builder rule = QuotaRule.newBuilder().setPrefix(ByteString.copyFromUtf8("page:"));
    SetQuotas.Builder quotas = SetQuotas.newBuilder().setRevision(1).addRules(rule);
    RouterProcess node = cluster.world.host(1).openRouter(cluster.world.topology().layout());
    command(cluster, node, 1, QuotaCommand.newBuilder().setSet(quotas).build());
    bystander.stopWhen(cluster::isCleanedUp, 5_000).requireMeanAndP99(1.3, 4.5);
  }

  /** The group of the etcd API removes its history, on the threads that the bystander needs. */
  public static void historyCompaction(long seed) {
    BystanderCluster cluster =
        new BystanderCluster(seed, _ -> USUAL, Levels.NEWEST, List.of(Topology.KEYSPACE));
    RouterProcess balancer = cluster.world.balancers().getFirst().process();
    RequestOp[] puts =
        IntStream.range(0, 100)
            .mapToObj(i -> MvccRequests.put("key" + i, "v"))
            .toArray(RequestOp[]::new);
    int revisions = 150;
    for (int i = 0; i < revisions; i++) {
      command(cluster, balancer, Topology.KEYSPACE, MvccRequests.txn(puts));
    }
    SimulatedBystander bystander = SimulatedBystander.runningIn(cluster, seed);
    command(cluster, balancer, Topology.KEYSPACE, MvccRequests.compact(revisions));
    bystander.stopWhen(cluster::isCleanedUp, 1_400).requireMeanAndP99(3.5, 12);
  }

  private static void command(
      BystanderCluster cluster, RouterProcess from, int group, MessageLite command) {
    cluster.await(
        new RouterGroupCalls(from.router()).command(group, command.toByteString(), TIMEOUT_NANOS));
  }

  /**
   * A replica returns after its log was compacted. Simulated threads do not compete for cores, so
   * each chunk suspends its sender, as on a machine with one core. The receiver pays nothing.
   */
  public static void snapshotTransfer(long seed) {
    sendSnapshot(seed).requireMeanAndP99(40, 200);
  }

  static SimulatedBystander sendSnapshot(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    Host returning = killAndLeaveBehind(cluster);
    long[] busyUntilNanos = {0};
    cluster.onSnapshotBytes((sender, bytes) -> {
      busyUntilNanos[0] = Math.max(busyUntilNanos[0], cluster.now()) + bytes * NANOS_PER_SENT_BYTE;
      // The other threads get a turn first, as an operating system would give them.
      cluster.world.afterMillis(1, () -> sender.pause(busyUntilNanos[0] - cluster.now()));
    });
    SimulatedBystander bystander =
        new SimulatedBystander(cluster, seed, group -> group == 1)
            .startAndWarmUp(SimulatedBystander.USUAL_PER_SECOND);
    long index = cluster.world.leaderStatus(1).lastIndex();
    returning.start();
    cluster.runUntil("a snapshot is sent", () -> busyUntilNanos[0] > 0);
    return bystander.stopWhen(() -> returning.stateMachine(1).applied().index() >= index, 1_500);
  }

  /**
   * The sender has no clients, but those of the receiver keep waiting. The transfer slows down, but
   * not as far as the receiver's small share would have it.
   */
  public static void snapshotToBusyReceiver(long seed) {
    BystanderCluster cluster = new BystanderCluster(seed, _ -> USUAL);
    Host returning = killAndLeaveBehind(cluster);
    List<Long> sentNanos = new ArrayList<>();
    cluster.onSnapshotBytes((_, _) -> sentNanos.add(cluster.now()));
    long index = cluster.world.leaderStatus(1).lastIndex();
    returning.start();
    returning.runtime().budget().setFloorPercent(1);
    keepDelayingClients(returning);
    cluster.runUntil("a snapshot is sent", () -> !sentNanos.isEmpty());
    cluster.runUntil("it is installed", () -> returning.stateMachine(1).applied().index() >= index);
    double seconds = (sentNanos.getLast() - sentNanos.getFirst()) / 1e9;
    // The first window of chunks leaves before the receiver has reported its share.
    if (SNAPSHOT_BYTES / seconds > 48 << 20 || SNAPSHOT_BYTES / seconds < 10 << 20) {
      throw new Violation("clients do not notice maintenance", "sent in " + seconds + " s");
    }
  }

  private static void keepDelayingClients(Host host) {
    host.runtime().budget().recordClientDelay(500 * MILLI);
    host.world().afterMillis(50, () -> keepDelayingClients(host));
  }

  /** Returns a node that has missed so many writes that it needs a snapshot. */
  private static Host killAndLeaveBehind(BystanderCluster cluster) {
    Host host = cluster.world.host(3);
    host.kill();
    int valueBytes = 32 << 10;
    for (ByteString key : cluster.keys("file:", SNAPSHOT_BYTES / valueBytes, group -> group == 1)) {
      cluster.await(cluster.send(put(key, valueBytes, 0)));
    }
    return host;
  }
}
