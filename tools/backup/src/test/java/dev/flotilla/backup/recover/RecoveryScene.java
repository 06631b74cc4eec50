package dev.flotilla.backup.recover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.move.MoveListener;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.move.MoveSettings;
import dev.flotilla.control.move.SlotMover;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Real state machines and a real mover on manual time. g1 is on n1 to n3 and has all slots, g2 on
 * n4 to n6, and meta on n7 to n9.
 */
final class RecoveryScene implements GroupCalls, StateStore {
  static final int SOURCE = 1;
  static final int TARGET = 2;
  static final int META = 3;
  static final long START_MILLIS = 1_800_000_000_000L;

  private static final List<RingGroup> RING = List.of(new RingGroup(SOURCE, "g1", 20));
  private static final SlotTable FIRST = Ring.table(RING, 1);

  /** The desired slot table after {@link #addTarget}. */
  static final SlotTable WANTED =
      Ring.table(List.of(RING.getFirst(), new RingGroup(TARGET, "g2", 1)), 1);

  /** Sized so that g2 receives its slots in two moves. */
  private static final MoveSettings MOVES =
      new MoveSettings(400, 1 << 20, 4, 1 << 20, 1 << 10, 1_000, 1 << 30, Duration.ofSeconds(10));

  /** The newest history of each group. */
  final SortedMap<Integer, ModelGroup> groups = new TreeMap<>();

  /** Every state that {@code meta} has committed. */
  final List<ClusterState> states = new ArrayList<>();

  /** Runs after each step of a move, in a group or in {@code meta}. */
  Runnable afterStep = () -> {};

  private record Task(long atNanos, long number, Runnable action) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::number));
  private long nowNanos;
  private long numbers;
  private @Nullable SlotMover mover;

  RecoveryScene() throws IOException {
    List<GroupView> views =
        List.of(
            new GroupView(SOURCE, "g1", GroupKind.KV, members(SOURCE)),
            new GroupView(TARGET, "g2", GroupKind.KV, members(TARGET)),
            new GroupView(META, GroupView.META, GroupKind.MVCC, members(META)));
    InitialClusterState genesis =
        new InitialClusterState(
            new Layout("test", FIRST, views),
            RING,
            KvSettings.DEFAULT.toProto(),
            IntStream.rangeClosed(1, 9).mapToObj(RecoveryScene::node).toList());
    for (int id = 1; id <= META; id++) {
      KvOptions options = new KvOptions(1, FIRST.ranges(id), KvSettings.DEFAULT);
      ModelGroup group =
          new ModelGroup(
              id, nodesOf(id), id == META ? null : options, new AppliedPosition(0, 0), null);
      nodesOf(id).forEach(node -> group.lagByNode.put(node, 0));
      group.elect();
      groups.put(id, group);
    }
    write(genesis.bootstrapTransaction());
  }

  static List<Integer> nodesOf(int group) {
    return List.of(3 * group - 2, 3 * group - 1, 3 * group);
  }

  private static List<GroupView.Member> members(int group) {
    return nodesOf(group).stream().map(id -> new GroupView.Member(id, address(id))).toList();
  }

  static String address(int node) {
    return "host:" + node;
  }

  private static NodeSpec node(int id) {
    return NodeSpec.newBuilder()
        .setId(id)
        .setName("n" + id)
        .setAddress(address(id))
        .setIncarnation(100 + id)
        .build();
  }

  ModelGroup group(int id) {
    return Objects.requireNonNull(groups.get(id));
  }

  ClusterState state() {
    return states.getLast();
  }

  // ---- meta ----

  OptionalLong write(MetaTransaction transaction) {
    byte[] command =
        dev.flotilla.proto.mvcc.v1.Command.newBuilder()
            .setTxn(transaction.toProto())
            .build()
            .toByteArray();
    var result =
        parse(
            dev.flotilla.proto.mvcc.v1.CommandResult.parser(),
            group(META).apply(command, true, millis()));
    if (!result.getTxn().getSucceeded()) {
      return OptionalLong.empty();
    }
    follow();
    return OptionalLong.of(result.getRevision());
  }

  MetaCopy readMeta(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    var query = dev.flotilla.proto.mvcc.v1.Query.newBuilder();
    query.getRangeBuilder().setKey(start).setRangeEnd(KeyInterval.afterPrefix(start));
    var result =
        parse(
            dev.flotilla.proto.mvcc.v1.QueryResult.parser(),
            group(META).machine.query(query.build().toByteArray(), 0));
    return new MetaCopy(
        result.getRevision(), MetaCopy.of(result.getRange().getResponse()).entries());
  }

  /** Reads the latest cluster state from the metadata group, records it and notifies the mover. */
  void follow() {
    ClusterState state = ClusterState.of(readMeta(StateKeys.PREFIX)).orElseThrow();
    states.add(state);
    SlotMover running = mover;
    if (running != null) {
      after(0, () -> running.update(state));
    }
  }

  /** Adds g2 to the ring with a weight that gives it several hundred slots. */
  void addTarget() {
    write(
        new StateChange(state())
            .put(ClusterLevel.newBuilder().setLevel(Levels.NEWEST).setMovesAllowed(true).build())
            .put(state().groupNamed("g2").orElseThrow().toBuilder().setWeight(1).build())
            .toTransaction());
  }

  // ---- the mover ----

  void startMover() {
    stopMover();
    RouterEnvironment environment =
        new RouterEnvironment(() -> nowNanos, this::after, new Random(1));
    mover =
        new SlotMover(
            this, this, environment, new MoveOptions(this::millis, MOVES, MoveListener.NONE));
    mover.update(state());
  }

  void stopMover() {
    mover = null;
    tasks.clear();
  }

  private RouterEnvironment.Cancellable after(long delayNanos, Runnable action) {
    Task task = new Task(nowNanos + delayNanos, numbers++, action);
    tasks.add(task);
    return () -> tasks.remove(task);
  }

  private <T> CompletableFuture<T> call(int group, boolean isStep, Supplier<T> effect) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    after(
        1_000_000,
        () -> {
          if (!group(group).serves) {
            answer.completeExceptionally(new IllegalStateException("no leader"));
            return;
          }
          T result = effect.get();
          after(1_000_000, () -> answer.complete(result));
          if (isStep) {
            afterStep.run();
          }
        });
    return answer;
  }

  @Override
  public CompletableFuture<ByteString> command(
      int id, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
    return call(
        id,
        true,
        () -> ByteString.copyFrom(group(id).apply(command.toByteArray(), false, millis())));
  }

  @Override
  public CompletableFuture<ByteString> query(
      int id, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
    return call(
        id,
        false,
        () -> ByteString.copyFrom(group(id).machine.queryOwn(query.toByteArray(), millis())));
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return call(META, false, this::state);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    return call(META, true, () -> write(change.toTransaction()));
  }

  // ---- time ----

  long millis() {
    return START_MILLIS + nowNanos / 1_000_000;
  }

  /** Returns whether the condition came true in that time. */
  boolean runUntil(Duration limit, BooleanSupplier condition) {
    long end = nowNanos + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (tasks.isEmpty() || tasks.peek().atNanos > end) {
        nowNanos = end;
        return false;
      }
      Task task = tasks.remove();
      nowNanos = task.atNanos;
      task.action.run();
    }
    return true;
  }

  boolean isSettled() {
    return state().slotMoves().isEmpty()
        && state().slots().slotCount(TARGET) == WANTED.slotCount(TARGET);
  }

  /** Runs until the table equals the ring, and checks that the groups agree with it. */
  void settle(String scenario) {
    assertThat(runUntil(Duration.ofMinutes(2), this::isSettled))
        .as(() ->
            scenario
                + ": moves "
                + state().slotMoves().values().stream()
                    .map(it -> it.toBuilder().clearSlots())
                    .toList())
        .isTrue();
    for (int id : List.of(SOURCE, TARGET)) {
      KvStateMachine machine = (KvStateMachine) group(id).machine;
      ReportedSlots claims = ReportedSlots.of(id, true, machine.slotReport());
      assertThat(claims.owned().stream().allMatch(slot -> state().slots().groupOf(slot) == id))
          .as(scenario)
          .isTrue();
      assertThat(claims.owned().cardinality())
          .as(scenario)
          .isEqualTo(state().slots().slotCount(id));
      assertThat(claims.report().getEpoch()).as(scenario).isEqualTo(state().slots().epochOf(id));
      assertThat(claims.outgoingMove().getSlotsList()).as(scenario).isEmpty();
      assertThat(claims.incomingMove().getSlotsList()).as(scenario).isEmpty();
      assertThat(machine.audit().stateHash()).as(scenario).isEqualTo(machine.stateHash());
    }
  }

  // ---- keys ----

  static int slotOf(String key) {
    return Slots.of(key.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * An acknowledged write.
   *
   * @param index the index of its entry in the group's log
   */
  record Written(String key, String value, long revision, int group, long index) {}

  /**
   * Writes the key, or returns empty if no group serves it. Tries both groups, as a client with a
   * stale slot table would.
   */
  Optional<Written> put(String key, String value) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    byte[] command = Command.newBuilder().setPut(put).build().toByteArray();
    return owner(key)
        .map(group -> {
          CommandResult result =
              parse(CommandResult.parser(), group.apply(command, true, millis()));
          assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
          return new Written(
              key, value, result.getRevision(), group.id, group.machine.applied().index());
        });
  }

  private Optional<ModelGroup> owner(String key) {
    List<ModelGroup> serving =
        groups.values().stream()
            .filter(group -> group.isKv() && group.serves)
            .filter(group ->
                List.of(Status.STATUS_OK, Status.STATUS_NOT_FOUND)
                    .contains(get(group, key).getStatus()))
            .toList();
    assertThat(serving).as("the groups that serve " + key).hasSizeLessThan(2);
    return serving.stream().findFirst();
  }

  /** Returns the key's value, or an empty string if the key is absent. */
  String get(String key) {
    return get(owner(key).orElseThrow(), key).getValue().toStringUtf8();
  }

  private QueryResult get(ModelGroup group, String key) {
    Get.Builder get = Get.newBuilder().setKey(ByteString.copyFromUtf8(key)).setMaxValueBytes(1_000);
    byte[] query = Query.newBuilder().setGet(get).build().toByteArray();
    return parse(QueryResult.parser(), group.machine.query(query, millis()));
  }

  private static <M> M parse(Parser<M> parser, byte[] bytes) {
    return Objects.requireNonNull(Messages.parse(parser, bytes));
  }
}
