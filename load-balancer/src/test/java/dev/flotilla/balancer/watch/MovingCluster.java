package dev.flotilla.balancer.watch;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.balancer.etcd.ManualEnvironment;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.GroupEpoch;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.kv.v1.Trim;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Real state machines without Raft behind a router, for tests that move slots step by step. Group N
 * runs on node N, and group 1 initially owns all slots.
 */
public final class MovingCluster implements NodeConnections {
  public static final long MILLI = 1_000_000L;
  private static final long CLOCK_MILLIS = 1_000_000;

  public final ManualEnvironment world = new ManualEnvironment();
  public final RouterEnvironment environment;
  public final Router router;

  /** The one-way network delay of each group. */
  final Map<Integer, Long> delaysNanos = new HashMap<>();

  /** Groups that refuse connections. */
  public final Set<Integer> down = new HashSet<>();

  /** The fraction of commands whose response is lost. */
  double lossRate;

  /** How long the router takes to learn of a new layout. */
  public long layoutLagNanos;

  private final SplittableRandom random;
  private final Map<Integer, KvStateMachine> machines = new TreeMap<>();
  private final List<Integer> owners = new ArrayList<>(Collections.nCopies(Slots.COUNT, 1));
  private final Map<Integer, GroupEpoch> epochs = new TreeMap<>();
  private long epoch = 1;
  private long moves;

  public MovingCluster(long seed) {
    random = new SplittableRandom(seed);
    environment = world.environment(seed);
    found(1, new KvOptions(1, List.of(new SlotRange(0, Slots.COUNT))));
    router = new Router(layout(), this, environment, RouterOptions.defaults(), RouterEvents.NONE);
  }

  private void found(int group, KvOptions options) {
    KvStateMachine machine =
        new KvStateMachine(new InMemoryEngine(new SimulatedDisk(), "state"), options);
    machines.put(group, machine);
    apply(group, false, machine.wake().orElseThrow().command());
  }

  public void addGroup(int group) {
    found(group, KvOptions.withoutSlots(KvSettings.DEFAULT));
    publish();
  }

  void removeGroup(int group) {
    requireNonNull(machines.remove(group)).close();
    publish();
  }

  static int slotOf(String key) {
    return Slots.of(ByteString.copyFromUtf8(key).toByteArray());
  }

  public int ownerOf(String key) {
    return owners.get(slotOf(key));
  }

  private Layout layout() {
    SlotTable slots =
        SlotTable.of(
            ClusterLayout.newBuilder()
                .setEpoch(epoch)
                .addAllSlotOwners(owners)
                .addAllGroupEpochs(epochs.values())
                .build());
    List<GroupView> groups =
        machines.keySet().stream()
            .map(id ->
                new GroupView(
                    id, "g" + id, GroupKind.KV, List.of(new GroupView.Member(id, "n:" + id))))
            .toList();
    return new Layout("test", slots, groups);
  }

  private void publish() {
    Layout layout = layout();
    environment.timer().after(layoutLagNanos, () -> router.learn(layout));
  }

  /** Runs all steps of moving the key's slot. */
  public void move(String key, int target) {
    steps(key, target).forEach(Runnable::run);
  }

  /**
   * Returns the steps of a move: freeze and copy, decide, activate, release, trim. Activate and
   * release may run in either order.
   */
  public List<Runnable> steps(String key, int target) {
    int slot = slotOf(key);
    int source = ownerOf(key);
    long id = ++moves;
    long[] frozenIndex = new long[1];
    long[] decided = new long[1];
    return List.of(
        () -> frozenIndex[0] = copy(id, slot, source, target),
        () -> decided[0] = decide(slot, source, target, frozenIndex[0]),
        () ->
            step(
                target,
                command(id)
                    .setActivate(Activate.newBuilder().setEpoch(decided[0]).setSource(source))),
        () -> step(source, command(id).setRelease(Release.newBuilder().setEpoch(decided[0]))),
        () -> {
          MoveCommand.Builder trim = command(id).setTrim(Trim.newBuilder().setMaxRecords(1_000));
          assertThat(step(source, trim).getTrimmed()).isTrue();
        });
  }

  private long copy(long id, int slot, int source, int target) {
    for (int number = 1; ; number++) {
      Export.Builder export =
          Export.newBuilder().addSlots(slot).setPage(number).setMaxBytes(1 << 20);
      byte[] query = MoveQuery.newBuilder().setMoveId(id).setExport(export).build().toByteArray();
      Page page = successful(machine(source).queryOwn(query, CLOCK_MILLIS)).getPage();
      step(target, command(id).setImportPage(ImportPage.newBuilder().addSlots(slot).setPage(page)));
      if (page.hasSeal()) {
        return page.getSeal().getFrozenIndex();
      }
      if (number == 1) {
        step(source, command(id).setFreeze(Freeze.newBuilder().addSlots(slot)));
      }
    }
  }

  private long decide(int slot, int source, int target, long frozenIndex) {
    epoch++;
    owners.set(slot, target);
    epochs.put(source, epochOf(source).setEpoch(epoch).setFrozenIndex(frozenIndex).build());
    epochs.put(target, epochOf(target).setEpoch(epoch).build());
    publish();
    return epoch;
  }

  private GroupEpoch.Builder epochOf(int group) {
    return epochs.getOrDefault(group, GroupEpoch.getDefaultInstance()).toBuilder().setGroup(group);
  }

  private static MoveCommand.Builder command(long id) {
    return MoveCommand.newBuilder().setMoveId(id);
  }

  private MoveResult step(int group, MoveCommand.Builder command) {
    return successful(apply(group, false, command.build().toByteArray()));
  }

  private static MoveResult successful(byte[] answer) {
    try {
      MoveResult result = MoveResult.parseFrom(answer);
      assertThat(result.getStatus()).as(result.getMessage()).isEqualTo(MoveStatus.MOVE_STATUS_OK);
      return result;
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private KvStateMachine machine(int group) {
    return requireNonNull(machines.get(group));
  }

  private byte[] apply(int group, boolean fromClient, byte[] command) {
    KvStateMachine machine = machine(group);
    long index = machine.applied().index() + 1;
    CommittedEntry entry = new CommittedEntry(index, 1, CLOCK_MILLIS, fromClient, List.of(command));
    return machine.apply(List.of(entry)).getFirst().getFirst();
  }

  @Override
  public NodeChannel to(int node) {
    return new NodeChannel() {
      @Override
      public void command(
          int group,
          ByteString body,
          @Nullable BackgroundKind background,
          int timeoutMillis,
          Consumer<Reply> onReply) {
        travel(
            group,
            onReply,
            () -> {
              Reply reply = applied(group, apply(group, true, body.toByteArray()));
              boolean lost = random.nextDouble() < lossRate;
              answer(group, lost ? unavailable(Outcome.OUTCOME_UNKNOWN) : reply, onReply);
            });
      }

      @Override
      public void query(
          int group,
          ByteString body,
          ReadConsistency consistency,
          long minIndex,
          @Nullable BackgroundKind background,
          int timeoutMillis,
          Consumer<Reply> onReply) {
        read(group, body, minIndex, timeoutMillis, onReply);
      }
    };
  }

  private void read(int group, ByteString body, long minIndex, int tries, Consumer<Reply> onReply) {
    travel(
        group,
        onReply,
        () -> {
          if (machine(group).applied().index() >= minIndex) {
            byte[] result = machine(group).query(body.toByteArray(), CLOCK_MILLIS);
            answer(group, applied(group, result), onReply);
          } else if (tries > 0) {
            read(group, body, minIndex, tries - 1, onReply);
          }
        });
  }

  private void travel(int group, Consumer<Reply> onReply, Runnable onArrival) {
    later(
        group,
        () -> {
          if (machines.containsKey(group) && !down.contains(group)) {
            onArrival.run();
          } else {
            onReply.accept(unavailable(Outcome.OUTCOME_NOT_APPLIED));
          }
        });
  }

  private void answer(int group, Reply reply, Consumer<Reply> onReply) {
    later(group, () -> onReply.accept(reply));
  }

  private void later(int group, Runnable task) {
    environment.timer().after(delaysNanos.getOrDefault(group, MILLI), task);
  }

  private Reply applied(int group, byte[] result) {
    return Reply.newBuilder()
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setTerm(1)
        .setIndex(machine(group).applied().index())
        .setResult(ByteString.copyFrom(result))
        .build();
  }

  private static Reply unavailable(Outcome outcome) {
    return Reply.newBuilder()
        .setOutcome(outcome)
        .setError(ErrorCode.ERROR_CODE_UNAVAILABLE)
        .build();
  }

  @Override
  public void close() {
    machines.values().forEach(KvStateMachine::close);
  }
}
