package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.control.move.MoveScene.Fault;
import dev.flotilla.control.resolver.LockResolver;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.StateMachine.Unfinished;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests recovery with a real lock resolver, slot mover and state machines. The test acts as a
 * transaction coordinator that crashes.
 */
@Tag("slow")
final class AbandonedTransactionsTest implements LockResolver.Node {
  private MoveScene scene = new MoveScene(1);
  private Role role = Role.ROLE_LEADER;
  private long ballots;
  private int keys;
  private int aborts;
  private int statusCalls;

  /** Adds 1 to two keys. */
  private final class Txn {
    final String first;
    final String second;
    final Attempt attempt;
    final CommandResult prepared;

    Txn(String first, String second) {
      this.first = first;
      this.second = second;
      attempt =
          Attempt.newBuilder().setBallot(++ballots).setAnchorSlot(MoveScene.slotOf(first)).build();
      prepared = prepare();
    }

    CommandResult prepare() {
      Prepare.Builder prepare = Prepare.newBuilder().setAttempt(attempt).setPart(add(second, 1));
      CommandResult result = send(second, Command.newBuilder().setPrepare(prepare));
      assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
      return result;
    }

    Status commit() {
      Commit.Builder commit =
          Commit.newBuilder()
              .setAttempt(attempt)
              .setPart(add(first, 0))
              .addAllLocks(prepared.getLocksList())
              .addAllPrepared(prepared.getResultsList());
      return send(
              first,
              Command.newBuilder().setClientIdLow(attempt.getBallot()).setSeq(1).setCommit(commit))
          .getStatus();
    }

    List<String> values() {
      return List.of(valueOf(first), valueOf(second));
    }
  }

  private static Part.Builder add(String key, int position) {
    Part.Builder part = Part.newBuilder().addPositions(position);
    part.addOpsBuilder().getAddBuilder().setKey(ByteString.copyFromUtf8(key)).setDelta(1);
    return part;
  }

  private CommandResult send(String key, Command.Builder command) {
    return scene.execute(scene.ownerOf(key), command.build());
  }

  private String valueOf(String key) {
    var result = scene.get(scene.ownerOf(key), key);
    return switch (result.getStatus()) {
      case STATUS_OK -> result.getValue().toStringUtf8();
      case STATUS_NOT_FOUND -> "absent";
      default -> "locked";
    };
  }

  private String keyIn(int group) {
    return IntStream.generate(() -> ++keys)
        .mapToObj(number -> "k" + number)
        .filter(key -> scene.ownerOf(key) == group)
        .findFirst()
        .orElseThrow();
  }

  private Txn prepared(int anchorGroup, int lockedGroup) {
    return new Txn(keyIn(anchorGroup), keyIn(lockedGroup));
  }

  private Txn committed(int anchorGroup, int lockedGroup) {
    Txn txn = prepared(anchorGroup, lockedGroup);
    assertThat(txn.commit()).isEqualTo(Status.STATUS_OK);
    return txn;
  }

  private void startResolver() {
    new LockResolver(
            this,
            scene,
            () -> new Layout("test", scene.cluster.state.slots(), List.of()),
            scene.cluster.environment(),
            scene.cluster.executor())
        .start();
  }

  private void pass(long millis) {
    scene.cluster.pass(Duration.ofMillis(millis));
  }

  @Override
  public Set<Integer> groupsWithUnfinishedTransactions() {
    Set<Integer> groups = new TreeSet<>(scene.groups.keySet());
    groups.removeIf(id -> scene.group(id).leader.unfinished().isEmpty());
    return groups;
  }

  @Override
  public CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
    statusCalls++;
    NodeStatus.Builder status = NodeStatus.newBuilder();
    for (int id : groups) {
      LoggedGroup group = scene.group(id);
      Unfinished held = group.leader.unfinished();
      status
          .addReplicasBuilder()
          .setGroup(id)
          .setRole(group.down ? Role.ROLE_CANDIDATE : role)
          .setLocks(held.locks())
          .setDecisions(held.decisions())
          .setOldestLockMillis(
              held.locks() == 0 ? 0 : group.nowMillis() - held.lockedSinceMillis());
    }
    return CompletableFuture.completedFuture(status.build());
  }

  @Override
  public void onAborted() {
    aborts++;
  }

  @Test
  void withoutTransactionsNobodyIsAsked() {
    startResolver();
    pass(60_000);
    assertThat(scene.calls).isZero();
    assertThat(statusCalls).isZero();
  }

  @Test
  void aLockWithoutADecisionIsDroppedAfterTwoSecondsAndItsCommitComesTooLate() {
    startResolver();
    pass(100);
    Txn txn = prepared(1, 2);
    pass(1_990);
    assertThat(txn.values()).containsExactly("absent", "locked");
    pass(600);
    assertThat(txn.commit()).isEqualTo(Status.STATUS_FENCED);
    assertThat(txn.values()).containsExactly("absent", "absent");
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
    assertThat(aborts).isEqualTo(1);
  }

  @Test
  void aYoungLockBesideAnOldOneIsLeftToItsCoordinator() {
    startResolver();
    Txn old = prepared(1, 2);
    pass(1_500);
    Txn young = prepared(1, 2);
    pass(1_500);
    assertThat(old.values()).containsExactly("absent", "absent");
    assertThat(young.commit()).isEqualTo(Status.STATUS_OK);
    pass(5_000);
    assertThat(young.values()).containsExactly("1", "1");
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
    assertThat(aborts).isEqualTo(1);
  }

  @Test
  void onlyALeaderResolves() {
    role = Role.ROLE_FOLLOWER;
    startResolver();
    Txn txn = committed(1, 2);
    pass(10_000);
    assertThat(scene.calls).isZero();
    role = Role.ROLE_LEADER;
    pass(600);
    assertThat(txn.values()).containsExactly("1", "1");
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
  }

  @Test
  void theLockOfALatePrepareIsDroppedAlthoughItsAttemptHasCommitted() {
    Txn txn = prepared(1, 2);
    pass(3_000);
    txn.commit();
    Resolve.Builder resolve =
        Resolve.newBuilder().setAttempt(txn.attempt).addAllLocks(txn.prepared.getLocksList());
    send(txn.second, Command.newBuilder().setResolve(resolve));
    txn.prepare();
    // Clock skew makes the lock look older than the decision, so the resolver finds the lock first.
    scene.group(2).skewMillis = 3_000;
    startResolver();
    pass(1_000);
    assertThat(groupsWithUnfinishedTransactions()).containsExactly(1);
    assertThat(txn.values()).containsExactly("1", "1");
  }

  @Test
  void aDecisionStaysUntilItsLockedGroupIsBack() {
    Txn txn = committed(1, 2);
    scene.group(2).down = true;
    startResolver();
    pass(30_000);
    assertThat(scene.group(1).leader.unfinished().decisions()).isEqualTo(1);
    scene.group(2).down = false;
    pass(2_000);
    assertThat(txn.values()).containsExactly("1", "1");
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
  }

  @Test
  void manyLocksThatWaitForADeadAnchorDelayNoOthersAndCostFewCalls() {
    scene.setWeight(3, 2);
    startMoves();
    scene.settle();
    List<Txn> waiting = IntStream.range(0, 1_100).mapToObj(_ -> prepared(3, 2)).toList();
    List<Txn> others = IntStream.range(0, 1_100).mapToObj(_ -> prepared(1, 2)).toList();
    scene.group(3).down = true;
    startResolver();
    pass(5_000);
    assertThat(others).allMatch(txn -> valueOf(txn.second).equals("absent"));
    assertThat(waiting).allMatch(txn -> valueOf(txn.second).equals("locked"));

    scene.calls = 0;
    pass(5_000);
    assertThat(scene.calls).as("two pages and one probe in each round").isLessThanOrEqualTo(30);
    scene.group(3).down = false;
    pass(5_000);
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void twoResolversFollowSlotsThatMoveWhileMessagesAreLostAndRepeated(int seed) {
    scene = new MoveScene(seed);
    scene.setWeight(3, 1);
    List<Txn> committed = new ArrayList<>();
    List<Txn> open = new ArrayList<>();
    for (String moving : scene.movingTags(24)) {
      String other = keyIn(3 - scene.ownerOf(moving));
      Txn txn = scene.random.nextBoolean() ? new Txn(moving, other) : new Txn(other, moving);
      (scene.random.nextBoolean() && txn.commit() == Status.STATUS_OK ? committed : open).add(txn);
    }
    pass(2_000);
    // Most attempts of a move fail under these faults, so only their end guarantees the move's.
    long faultsEndMillis = scene.cluster.millis() + 300_000;
    scene.faults =
        () ->
            scene.cluster.millis() < faultsEndMillis
                ? Fault.values()[Math.max(0, scene.random.nextInt(-8, 5))]
                : Fault.NONE;
    startResolver();
    startResolver();
    pass(400);
    startMoves();
    scene.settle();
    scene.runUntil(() -> groupsWithUnfinishedTransactions().isEmpty());
    pass(2_000);
    assertThat(committed).isNotEmpty().allMatch(txn -> txn.values().equals(List.of("1", "1")));
    assertThat(open).isNotEmpty().allMatch(txn -> txn.values().equals(List.of("absent", "absent")));
  }

  @Test
  void aDecisionStaysWhileItsLockedSlotIsFrozenAndFollowsItToTheNewOwner() {
    scene.setWeight(3, 1);
    String moving = scene.movingTag();
    String anchor = keyIn(3 - scene.ownerOf(moving));
    Txn txn = new Txn(anchor, moving);
    txn.commit();
    scene.afterStep =
        step ->
            scene.metaDown |= step.getFreeze().getSlotsList().contains(MoveScene.slotOf(moving));
    startMoves();
    scene.runUntil(() -> scene.metaDown);
    startResolver();
    pass(4_000);
    assertThat(scene.group(scene.ownerOf(anchor)).leader.unfinished().decisions()).isEqualTo(1);

    scene.afterStep = _ -> {};
    scene.metaDown = false;
    scene.settle();
    pass(3_000);
    assertThat(scene.ownerOf(moving)).isEqualTo(3);
    assertThat(txn.values()).containsExactly("1", "1");
    assertThat(groupsWithUnfinishedTransactions()).isEmpty();
  }

  private void startMoves() {
    scene.drive();
  }

  @Test
  void aDistantCoordinatorThatWaitsForAKeyKeepsItsLocks() {
    scene.distanceMillis = 150;
    startResolver();
    pass(450);
    Txn txn = prepared(1, 2);

    // The coordinator may wait 1.9 s for a key, and its steps before and after take 300 ms each.
    pass(2_800);

    assertThat(txn.commit()).isEqualTo(Status.STATUS_OK);
  }
}
