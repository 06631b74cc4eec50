package dev.flotilla.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.Seal;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Tick;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each test writes between two consistent cuts, and counts the entries that rolling forward adds
 * for groups 1 and 2.
 */
final class RollForwardTest {
  private static final Attempt ATTEMPT = Attempt.newBuilder().setBallot(1).build();
  private static final Command.Builder TICK =
      Command.newBuilder().setTick(Tick.getDefaultInstance());

  private final ArchiveRig rig = new ArchiveRig();
  private final long start;

  RollForwardTest() throws IOException {
    rig.cluster.kind = GroupKind.GROUP_KIND_KV;
    rig.start();
    rig.rounds(2);
    start = rig.cluster.wallMillis();
  }

  private void write(int group, long millis, MessageLite.Builder command) {
    rig.cluster.lead = Duration.ofMillis(millis);
    rig.cluster.write(group, command.build().toByteString());
    rig.cluster.lead = Duration.ZERO;
  }

  private static Command.Builder delete(String key) {
    return Command.newBuilder().setDelete(Delete.newBuilder().setKey(ByteString.copyFromUtf8(key)));
  }

  private void archive() throws IOException {
    rig.cluster.pass(Duration.ofSeconds(4));
    rig.rounds(2);
  }

  private List<Long> gainedBy(long millis) throws IOException {
    return gainedBy(millis, "a/");
  }

  private List<Long> gainedBy(long millis, String prefix) throws IOException {
    DamageFallback detour = DamageFallback.of(rig.archive, rig.archive.generations());
    RestorePoint cut = detour.choose(new RestoreGoal.Time(start + millis));
    RestorePoint point =
        rig.archive.verify(
            detour.rollForward(cut, start + millis, ByteString.copyFromUtf8(prefix)));
    assertThat(point.notices()).isEmpty();
    return Stream.of(1, 2)
        .map(group ->
            point.position(group).orElseThrow().getIndex()
                - cut.position(group).orElseThrow().getIndex())
        .toList();
  }

  @Test
  void theWritesBetweenTheCutAndTheTimeAreIncluded() throws IOException {
    write(1, 100, delete("a/long-before"));
    write(1, 1_999, delete("b/other-prefix"));
    write(2, 1_999, TICK);
    write(2, 2_000, TICK);
    archive();
    assertThat(gainedBy(2_000)).containsExactly(2L, 1L);
  }

  @Test
  void anAtomicFlushIsLeftOutAlthoughAllGroupsClocksAreBehind() throws IOException {
    Command.Builder flush = Command.newBuilder();
    flush.getPrepareFlushBuilder().setAttempt(ATTEMPT).setDatabases(1);
    write(1, 1_800, TICK);
    write(1, 1_900, flush);
    write(2, 1_850, TICK);
    write(2, 1_950, flush);
    archive();

    assertThat(gainedBy(2_000, "redis/0/")).containsExactly(1L, 1L);
    assertThat(gainedBy(2_000, "redis/1/")).containsExactly(2L, 2L);
  }

  @Test
  void aFlushIsLeftOutAlthoughAGroupsClockIsBehind() throws IOException {
    write(1, 1_800, TICK);
    write(1, 1_900, Command.newBuilder().setBatch(Batch.newBuilder().addCommands(delete("a/1"))));
    write(2, 1_950, TICK);
    archive();
    assertThat(gainedBy(2_000)).containsExactly(1L, 0L);
  }

  /** The delete has a condition if the script read the key before it flushed. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFlushInALargeTransactionIsLeftOutAlthoughAllGroupsClocksAreBehind(boolean wasRead)
      throws IOException {
    Command.Builder delete = delete("a/1");
    if (wasRead) {
      delete.getDeleteBuilder().getConditionBuilder().setChangeRevisionIs(1);
    }
    LargeStep.Builder prepare =
        LargeStep.newBuilder().setKind(LargeStep.Kind.KIND_PREPARE).setAttempt(ATTEMPT);
    Commit.Builder commit =
        Commit.newBuilder().setAttempt(ATTEMPT).addLocks(SlotLock.getDefaultInstance());
    write(1, 1_800, TICK);
    write(1, 1_900, Command.newBuilder().setLargeStep(prepare.addOps(delete)));
    write(2, 1_850, Command.newBuilder().setCommit(commit.setLarge(true)));
    archive();

    assertThat(gainedBy(2_000)).containsExactly(1L, 0L);
    assertThat(gainedBy(2_000, "b/")).containsExactly(2L, 1L);
    assertThat(gainedBy(2_901)).containsExactly(2L, 1L);
  }

  @Test
  void aFlushInAnOrdinaryTransactionIsLeftOutAlthoughAllGroupsClocksAreBehind() throws IOException {
    Command.Builder prepare = Command.newBuilder();
    prepare.getPrepareBuilder().setAttempt(ATTEMPT).getPartBuilder().addOps(delete("a/1"));
    Command.Builder commit = Command.newBuilder();
    commit.getCommitBuilder().setAttempt(ATTEMPT).addLocks(SlotLock.getDefaultInstance());
    commit.getCommitBuilder().getPartBuilder().addOps(delete("b/1"));
    write(1, 1_800, prepare);
    write(2, 1_900, commit);
    archive();

    assertThat(gainedBy(2_000, "a/")).containsExactly(0L, 0L);
    assertThat(gainedBy(2_000, "b/")).containsExactly(1L, 0L);
    assertThat(gainedBy(2_000, "c/")).containsExactly(1L, 1L);
  }

  @Test
  void aTransactionStepIsReplayedOnlyAfterItsPrecedingSteps() throws IOException {
    write(2, 300, Command.newBuilder().setPrepare(Prepare.newBuilder().setAttempt(ATTEMPT)));
    write(
        1,
        100,
        Command.newBuilder()
            .setCommit(
                Commit.newBuilder().setAttempt(ATTEMPT).addLocks(SlotLock.getDefaultInstance())));
    write(2, 400, Command.newBuilder().setResolve(Resolve.newBuilder().setAttempt(ATTEMPT)));
    write(1, 200, Command.newBuilder().setForget(Forget.newBuilder().addAttempts(ATTEMPT)));
    archive();
    assertThat(gainedBy(250)).containsExactly(0L, 0L);
    assertThat(gainedBy(350)).containsExactly(1L, 1L);
    assertThat(gainedBy(450)).containsExactly(2L, 2L);
  }

  /** The moved copy has the transaction's write to one slot, and the source has the others. */
  @Test
  void aMovedSlotDoesNotArriveBeforeTheWritesThatItContains() throws IOException {
    MoveCommand move = MoveCommand.newBuilder().setMoveId(7).build();
    Page lastPage = Page.newBuilder().setSeal(Seal.getDefaultInstance()).build();
    write(1, 300, Command.newBuilder().setCommit(Commit.newBuilder().setAttempt(ATTEMPT)));
    write(1, 400, move.toBuilder().setFreeze(Freeze.getDefaultInstance()));
    write(2, 100, move.toBuilder().setImportPage(ImportPage.getDefaultInstance()));
    write(2, 200, move.toBuilder().setImportPage(ImportPage.newBuilder().setPage(lastPage)));
    archive();

    assertThat(gainedBy(250)).containsExactly(0L, 1L);
    assertThat(gainedBy(450)).containsExactly(2L, 2L);
  }

  @Test
  void theUnstampedEntryOfALaterElectionDoesNotChangeTheTime() throws IOException {
    write(1, 3_000, TICK);
    write(1, -start, TICK);
    archive();
    DamageFallback detour = DamageFallback.of(rig.archive, rig.archive.generations());
    RestorePoint cut = detour.choose(new RestoreGoal.Time(start + 2_000));
    assertThat(detour.rollForward(cut, start + 2_000, ByteString.EMPTY).cut().getMillis())
        .isEqualTo(start + 2_000);
  }
}
