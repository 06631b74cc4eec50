package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.driver.PlacementOptions;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A fixture for slot migration: real drivers and state machines on a manual clock, with random or
 * scripted network faults.
 */
final class MoveScene implements GroupCalls, StateStore, MoveListener {
  static final KvSettings SHORT_SESSIONS = new KvSettings(4_096, 1 << 20, 16, 20_000, 20_000);

  /** The weight of groups 1 and 2. It is large so that a group of weight 1 gets few slots. */
  static final int WEIGHT = 12;

  enum Fault {
    NONE,
    LOST_REQUEST,
    LOST_ANSWER,
    /** The request is delivered again, much later. */
    REPEATED,
    /** The request is delivered only after the caller has given up. */
    LATE
  }

  final FakeCluster cluster;
  final Random random;
  final SortedMap<Integer, LoggedGroup> groups = new TreeMap<>();
  final List<Move> completed = new ArrayList<>();
  final List<Move> failed = new ArrayList<>();
  final List<Long> pauses = new ArrayList<>();

  MoveSettings settings = MoveSettings.DEFAULT;
  Supplier<Fault> faults = () -> Fault.NONE;

  /** Called after a group has applied a migration step. */
  Consumer<MoveCommand> afterStep = _ -> {};

  /** Modifies query responses in transit. */
  UnaryOperator<byte[]> tamper = answer -> answer;

  /**
   * The round-trip time to the leaders. Each call takes twice this long, to include the leader's
   * round trip to its quorum.
   */
  int distanceMillis;

  /** How long the leaders hold a background step back. */
  private int backgroundMillis;

  /** Every command that was sent to a group. */
  final List<MoveCommand> steps = new ArrayList<>();

  final List<MoveCommand> backgroundSteps = new ArrayList<>();

  boolean metaDown;
  int calls;

  private final RouterEnvironment environment;

  /** Groups 1 and 2 own the slots. Group 3 is there, but not on the ring. */
  MoveScene(long seed) {
    random = new Random(seed);
    cluster = new FakeCluster(3, 3);
    environment = cluster.environment();
    setWeight(1, WEIGHT);
    setWeight(2, WEIGHT);
    setWeight(3, 0);
    cluster.finishMoves();
    for (int id = 1; id <= 3; id++) {
      KvOptions options = new KvOptions(1, cluster.state.slots().ranges(id), SHORT_SESSIONS);
      groups.put(id, new LoggedGroup(options, cluster::millis, random));
    }
    allowMoves(true);
    every(50, () -> groups.values().forEach(LoggedGroup::wake));
  }

  void allowMoves(boolean allowed) {
    ClusterLevel.Builder level = ClusterLevel.newBuilder().setLevel(Levels.NEWEST);
    cluster.apply(new StateChange(cluster.state).put(level.setMovesAllowed(allowed).build()));
  }

  void setWeight(int group, int weight) {
    cluster.apply(new StateChange(cluster.state).put(spec(group).setWeight(weight).build()));
  }

  void setBackgroundPercent(int percent) {
    PlacementSettings given = PlacementSettings.DEFAULT.with("background-percent", "" + percent);
    cluster.apply(
        new StateChange(cluster.state)
            .put(StateKeys.PLACEMENT, given.storeIn(cluster.state.placement())));
  }

  /** Loads each group with so many reads that its leader holds background steps back. */
  void saturate() {
    backgroundMillis =
        PlacementSettings.of(cluster.state.placement()).backgroundPercent() < 100 ? 5 : 0;
    every(
        10, () -> groups.keySet().forEach(id -> IntStream.range(0, 12).forEach(_ -> get(id, "k"))));
  }

  void drain(int group) {
    GroupSpec draining = spec(group).setState(GroupState.GROUP_STATE_DRAINING).build();
    cluster.apply(new StateChange(cluster.state).put(draining));
  }

  private GroupSpec.Builder spec(int group) {
    return Objects.requireNonNull(cluster.state.groupSpecs().get(group)).toBuilder();
  }

  LoggedGroup group(int id) {
    return Objects.requireNonNull(groups.get(id));
  }

  ClusterDriver drive() {
    MoveOptions options = new MoveOptions(cluster::millis, settings, this);
    ClusterDriver driver =
        new ClusterDriver(
            this, this, cluster, environment, cluster.executor(), options, PlacementOptions.PAUSED);
    cluster.followers.add(state -> later(latencyMicros(), () -> driver.update(state)));
    driver.update(cluster.state);
    return driver;
  }

  // ---- time ----

  void later(long micros, Runnable task) {
    environment.timer().after(micros * 1_000, task);
  }

  void every(long millis, Runnable task) {
    later(
        millis * 1_000,
        () -> {
          task.run();
          every(millis, task);
        });
  }

  long latencyMicros() {
    return 200 + random.nextInt(2_000) + distanceMillis * 1_000L;
  }

  void runUntil(BooleanSupplier condition) {
    for (long end = cluster.millis() + 600_000; !condition.getAsBoolean(); ) {
      if (cluster.millis() > end) {
        throw new AssertionError("not within ten minutes; moves: " + cluster.state.slotMoves());
      }
      cluster.pass(Duration.ofMillis(10));
    }
  }

  /** Runs until the table equals the ring, and checks that the groups agree with it. */
  void settle() {
    runUntil(() ->
        cluster.millis() % 100 == 0
            && cluster.state.slotMoves().isEmpty()
            && cluster.state.slots().owners().equals(cluster.state.desiredSlots().owners()));
    groups.forEach((id, group) -> {
      group.failOver();
      assertThat(group.leader.stats().ownedSlots()).isEqualTo(cluster.state.slots().slotCount(id));
      assertThat(group.leader.stats().epoch()).isEqualTo(cluster.state.slots().epochOf(id));
    });
  }

  // ---- keys ----

  static int slotOf(String key) {
    return Slots.of(key.getBytes(StandardCharsets.UTF_8));
  }

  int ownerOf(String key) {
    return cluster.state.slots().groupOf(slotOf(key));
  }

  /** Returns a hash tag whose slot is due to move to another group. */
  String movingTag() {
    return movingTags(1).getFirst();
  }

  List<String> movingTags(int count) {
    return IntStream.range(0, Slots.COUNT)
        .mapToObj(i -> "{" + i + "}")
        .filter(tag -> ownerOf(tag) != cluster.state.desiredSlots().groupOf(slotOf(tag)))
        .limit(count)
        .toList();
  }

  CommandResult execute(int group, Command command) {
    return parse(CommandResult.parser(), group(group).apply(command.toByteArray(), true));
  }

  Status put(String key, String value) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    return execute(ownerOf(key), Command.newBuilder().setPut(put).build()).getStatus();
  }

  QueryResult get(int id, String key) {
    Get.Builder get =
        Get.newBuilder().setKey(ByteString.copyFromUtf8(key)).setMaxValueBytes(Integer.MAX_VALUE);
    byte[] query = Query.newBuilder().setGet(get).build().toByteArray();
    return parse(QueryResult.parser(), group(id).leader.query(query, group(id).nowMillis()));
  }

  long storedKeys() {
    return groups.values().stream().mapToLong(group -> group.leader.stats().keys()).sum();
  }

  static <M> M parse(Parser<M> parser, byte[] bytes) {
    return Objects.requireNonNull(Messages.parse(parser, bytes));
  }

  // ---- the network ----

  @Override
  public CompletableFuture<ByteString> command(
      int id, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
    steps.add(parse(MoveCommand.parser(), command.toByteArray()));
    if (background != null) {
      backgroundSteps.add(steps.getLast());
    }
    return whenAdmitted(background)
        .thenCompose(_ ->
            call(
                () -> group(id).down,
                () -> {
                  ByteString result =
                      ByteString.copyFrom(group(id).apply(command.toByteArray(), false));
                  afterStep.accept(parse(MoveCommand.parser(), command.toByteArray()));
                  return result;
                }));
  }

  private CompletableFuture<?> whenAdmitted(@Nullable BackgroundKind background) {
    CompletableFuture<Boolean> admitted = new CompletableFuture<>();
    if (backgroundMillis > 0 && background != null) {
      later(1_000 * backgroundMillis, () -> admitted.complete(true));
    } else {
      admitted.complete(true);
    }
    return admitted;
  }

  @Override
  public CompletableFuture<ByteString> query(
      int id, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
    LoggedGroup group = group(id);
    return whenAdmitted(background)
        .thenCompose(_ ->
            call(
                () -> group.down,
                () ->
                    ByteString.copyFrom(
                        tamper.apply(
                            group.leader.queryOwn(query.toByteArray(), group.nowMillis())))));
  }

  @Override
  public long wanRttNanos() {
    return Duration.ofMillis(distanceMillis).toNanos();
  }

  @Override
  public CompletableFuture<ClusterState> read() {
    return call(() -> metaDown, () -> cluster.state);
  }

  @Override
  public CompletableFuture<OptionalLong> commit(StateChange change) {
    return call(() -> metaDown, () -> cluster.commit(change).join());
  }

  private <T> CompletableFuture<T> call(BooleanSupplier down, Supplier<T> effect) {
    calls++;
    CompletableFuture<T> answer = new CompletableFuture<>();
    Fault fault = faults.get();
    later(500_000, () -> answer.completeExceptionally(new IllegalStateException("timed out")));
    Runnable deliver =
        () -> {
          if (!down.getAsBoolean()) {
            T result = effect.get();
            if (fault != Fault.LOST_ANSWER) {
              later(latencyMicros(), () -> answer.complete(result));
            }
          }
        };
    if (fault != Fault.LOST_REQUEST && fault != Fault.LATE) {
      later(latencyMicros(), deliver);
    }
    if (fault == Fault.REPEATED || fault == Fault.LATE) {
      later(random.nextInt(fault == Fault.LATE ? 500_001 : 0, 1_500_000), deliver);
    }
    return answer;
  }

  @Override
  public void onCompleted(Move move) {
    completed.add(move);
  }

  @Override
  public void onFailed(Move move) {
    failed.add(move);
  }

  @Override
  public void onPauseEnded(long nanos) {
    pauses.add(nanos);
  }
}
