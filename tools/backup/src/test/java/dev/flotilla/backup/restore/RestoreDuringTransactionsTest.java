package dev.flotilla.backup.restore;

import static dev.flotilla.backup.restore.RecordedCluster.START_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.client.v1.ClusterLevel;
import dev.flotilla.proto.kv.v1.AbortAttempt;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Trim;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Restores cuts taken during a transaction in which an account in g1 pays 10 each to an existing
 * and a new account in g2.
 */
@Tag("slow")
final class RestoreDuringTransactionsTest {
  /** The lengths and hashes of both logs after a step, and whether the transfer had committed. */
  private record Moment(int first, long firstHash, int second, long secondHash, boolean paid) {}

  private final RecordedCluster cluster = RecordedCluster.of(2);
  private final RecordedGroup first = cluster.group(1);
  private final RecordedGroup second = cluster.group(2);
  private final String payer = keysIn(first).getFirst();
  private final String payee = keysIn(second).get(0);
  private final String newcomer = keysIn(second).get(1);
  private final List<Moment> moments = new ArrayList<>();
  private long moves = 1;
  private boolean paid;

  RestoreDuringTransactionsTest() throws IOException {
    cluster.put(payer, "100");
    cluster.put(payee, "100");
  }

  private List<String> keysIn(RecordedGroup group) {
    return IntStream.range(0, 100)
        .mapToObj(number -> "account/" + number)
        .filter(key -> cluster.ownerOf(key).equals(group))
        .toList();
  }

  private static int slotOf(String key) {
    return Slots.of(key.getBytes(UTF_8));
  }

  private Attempt attempt(long ballot) {
    return Attempt.newBuilder().setBallot(ballot).setAnchorSlot(slotOf(payer)).build();
  }

  private static Part.Builder add(Part.Builder part, int position, String key, long delta) {
    part.addOpsBuilder().getAddBuilder().setKey(ByteString.copyFromUtf8(key)).setDelta(delta);
    return part.addPositions(position);
  }

  private Command.Builder prepare(long ballot) {
    Part.Builder part = add(add(Part.newBuilder(), 1, payee, 10), 2, newcomer, 10);
    return Command.newBuilder()
        .setPrepare(Prepare.newBuilder().setAttempt(attempt(ballot)).setPart(part));
  }

  private Command.Builder commit(long ballot, CommandResult prepared) {
    Commit.Builder commit =
        Commit.newBuilder()
            .setAttempt(attempt(ballot))
            .setPart(add(Part.newBuilder(), 0, payer, -20))
            .addAllLocks(prepared.getLocksList())
            .addAllPrepared(prepared.getResultsList());
    return Command.newBuilder().setClientIdLow(7).setSeq(1).setCommit(commit);
  }

  private Command.Builder resolve(long ballot, List<SlotLock> locks) {
    return Command.newBuilder()
        .setResolve(Resolve.newBuilder().setAttempt(attempt(ballot)).addAllLocks(locks));
  }

  private static List<SlotLock> lockOn(String key, CommandResult prepared) {
    return prepared.getLocksList().stream().filter(lock -> lock.getSlot() == slotOf(key)).toList();
  }

  private CommandResult step(RecordedGroup group, Command.Builder command) {
    CommandResult result = group.execute(command, CommandResult.parser());
    assertThat(result.getStatus()).isEqualTo(Status.STATUS_OK);
    paid |= command.hasCommit();
    record();
    return result;
  }

  private MoveResult step(RecordedGroup group, MoveCommand.Builder step) {
    MoveResult result = group.executeOwn(step.setMoveId(moves), MoveResult.parser());
    assertThat(result.getStatus()).isEqualTo(MoveStatus.MOVE_STATUS_OK);
    record();
    return result;
  }

  private void record() {
    moments.add(
        new Moment(
            first.log.size(),
            first.machine.stateHash(),
            second.log.size(),
            second.machine.stateHash(),
            paid));
  }

  /**
   * Moves the key's slot. Runs {@code thereafter} once the target is active, but before the source
   * deletes its copy.
   */
  private void move(String key, RecordedGroup source, RecordedGroup target, Runnable thereafter) {
    int slot = slotOf(key);
    moves++;
    copyPage(slot, 1, source, target);
    step(source, MoveCommand.newBuilder().setFreeze(Freeze.newBuilder().addSlots(slot)));
    assertThat(copyPage(slot, 2, source, target).hasSeal()).isTrue();
    step(source, MoveCommand.newBuilder().setRelease(Release.newBuilder().setEpoch(moves)));
    step(target, MoveCommand.newBuilder().setActivate(Activate.newBuilder().setEpoch(moves)));
    thereafter.run();
    MoveCommand.Builder trim =
        MoveCommand.newBuilder().setTrim(Trim.newBuilder().setMaxRecords(99));
    assertThat(step(source, trim).getTrimmed()).isTrue();
  }

  private Page copyPage(int slot, int number, RecordedGroup source, RecordedGroup target) {
    Export.Builder export = Export.newBuilder().addSlots(slot).setPage(number).setMaxBytes(1 << 20);
    Page page =
        source
            .query(MoveQuery.newBuilder().setMoveId(moves).setExport(export), MoveResult.parser())
            .getPage();
    ImportPage.Builder copy = ImportPage.newBuilder().addSlots(slot).setPage(page);
    step(target, MoveCommand.newBuilder().setImportPage(copy));
    return page;
  }

  private RecordedCluster restore(Moment cut, int groups) throws IOException {
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> old =
        List.of(first.replay(workspace, cut.first), second.replay(workspace, cut.second));
    old.getFirst().requireHash(cut.firstHash);
    old.getLast().requireHash(cut.secondHash);
    for (Replay replay : old) {
      replay.auditRecords();
    }
    return RecordedCluster.restore(old, workspace, groups, RecordedCluster.at(START_MILLIS + 1));
  }

  private Map<String, String> balances(boolean hasPaid) {
    return hasPaid
        ? Map.of(payer, "80", payee, "110", newcomer, "10")
        : Map.of(payer, "100", payee, "100");
  }

  private void assertWhole(RecordedCluster restored, boolean hasPaid) {
    Map<String, String> values = new TreeMap<>();
    restored.content().forEach((key, info) -> values.put(key, info.getValue().toStringUtf8()));
    assertThat(values).isEqualTo(balances(hasPaid));
    var sharded = restored.groups.headMap(RecordedCluster.ETCD).values();
    assertThat(sharded).allMatch(group -> group.machine.unfinished().isEmpty());
    assertThat(sharded.stream().mapToLong(group -> group.machine.size().keys()).sum())
        .isEqualTo(values.size());
  }

  private void assertEveryCutIsWhole(int groups) throws IOException {
    for (Moment cut : moments) {
      assertWhole(restore(cut, groups), cut.paid);
      Workspace workspace = RecordedCluster.workspace();
      List<Replay> old =
          List.of(first.replay(workspace, cut.first), second.replay(workspace, cut.second));
      assertThat(RecordedCluster.undelete(old, workspace, "account/"))
          .isEqualTo(balances(cut.paid));
    }
  }

  /** A restore into two groups reuses their files; a restore into three rebuilds them. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aCutAfterAnyStepHasTheTransferWholeOrNotAtAll(int groups) throws IOException {
    CommandResult given = step(second, prepare(1));
    step(first, Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(attempt(1))));
    step(second, resolve(1, dropped(given)));

    CommandResult prepared = step(second, prepare(2));
    step(first, commit(2, prepared));
    step(second, resolve(2, lockOn(payee, prepared)));
    step(second, resolve(2, lockOn(newcomer, prepared)));
    // A late copy of the Prepare takes locks that the decision does not list.
    step(second, prepare(2));
    step(first, Command.newBuilder().setForget(Forget.newBuilder().addAttempts(attempt(2))));
    assertEveryCutIsWhole(groups);
  }

  private static List<SlotLock> dropped(CommandResult prepared) {
    return prepared.getLocksList().stream()
        .map(it -> it.toBuilder().clearNumber().build())
        .toList();
  }

  @Test
  void soDoesACutWhileTheAnchorAndALockedSlotMove() throws IOException {
    CommandResult prepared = step(second, prepare(1));
    move(payer, first, second, () -> step(second, commit(1, prepared)));
    move(payee, second, first, () -> step(first, resolve(1, lockOn(payee, prepared))));
    move(
        payer,
        second,
        first,
        () -> {
          step(second, resolve(1, lockOn(newcomer, prepared)));
          step(first, Command.newBuilder().setForget(Forget.newBuilder().addAttempts(attempt(1))));
        });
    assertEveryCutIsWhole(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCoordinatorThatOutlivesTheRestoreNeedsNewLocks(int groups) throws IOException {
    CommandResult lost = step(second, prepare(1));
    RecordedCluster restored = restore(moments.getLast(), groups);
    RecordedGroup anchor = restored.ownerOf(payer);
    assertThat(anchor.execute(commit(1, lost), CommandResult.parser()).getStatus())
        .isEqualTo(Status.STATUS_FENCED);
    assertWhole(restored, false);

    CommandResult prepared = step(restored.ownerOf(payee), prepare(2));
    step(anchor, commit(2, prepared));
    step(restored.ownerOf(payee), resolve(2, prepared.getLocksList()));
    step(anchor, Command.newBuilder().setForget(Forget.newBuilder().addAttempts(attempt(2))));
    assertWhole(restored, true);
  }

  @Test
  void aRetryOfARestoredTransferGetsItsAnswerAndNoDecision() throws IOException {
    CommandResult prepared = step(second, prepare(1));
    CommandResult answer = step(first, commit(1, prepared));
    RecordedCluster restored = restore(moments.getLast(), 3);
    assertThat(restored.ownerOf(payer).execute(commit(1, prepared), CommandResult.parser()))
        .isEqualTo(answer.toBuilder().clearLocks().build());
    assertWhole(restored, true);
  }

  @Test
  void aWriteThatWaitsInALockKeepsTheTimeThatItHadLeft() throws IOException {
    Command.Builder prepare = prepare(1);
    prepare
        .getPrepareBuilder()
        .getPartBuilder()
        .getOpsBuilder(1)
        .getAddBuilder()
        .setTtlMillis(5_000);
    step(first, commit(1, step(second, prepare)));
    long later = START_MILLIS + 60_000;
    Rebuild.Options shifted = new Rebuild.Options(later * 1_000, START_MILLIS, 0, true, 1);
    assertWhole(cluster.restore(2, shifted), true);
    assertThat(cluster.restore(2, RecordedCluster.at(later)).content())
        .containsOnlyKeys(payer, payee);
  }

  @Test
  void nodesOfThePreviousReleaseGetNoBackupOfThisLevel() throws IOException {
    ClusterState older =
        new StateChange(cluster.founded)
            .put(ClusterLevel.newBuilder().setLevel(Levels.MINIMUM).build())
            .result();
    Workspace workspace = RecordedCluster.workspace();
    List<Replay> old = cluster.replay(workspace);
    Rebuild.Options options = RecordedCluster.at(START_MILLIS + 1);
    assertThatThrownBy(() -> Rebuild.of(old, older, options, workspace, ProgressMeter.silent()))
        .isInstanceOf(RestoreRefusedException.class)
        .hasMessageContaining("needs nodes of release " + Levels.release(Levels.NEWEST));
  }
}
