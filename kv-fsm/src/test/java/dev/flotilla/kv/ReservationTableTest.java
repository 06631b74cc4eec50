package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.ALWAYS;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TypedSteps.loose;
import static dev.flotilla.kv.TypedSteps.readParts;
import static dev.flotilla.proto.kv.v1.Status.STATUS_CLAIMED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Snapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The leader keeps younger batches from writing what an older one has read. */
final class ReservationTableTest {
  private static final Claim OLD = Claim.newBuilder().setStart(1).setOwner(9).build();
  private static final Claim MIDDLE = Claim.newBuilder().setStart(2).setOwner(1).build();
  private static final Claim YOUNG = Claim.newBuilder().setStart(2).setOwner(2).build();

  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void onlyAYoungerBatchThatWritesTheKeyIsRefused() {
    assertThat(replica.machine.screensCommands()).isFalse();
    claim(MIDDLE, "k");
    Command.Builder prepare = prepare(attempt(1, "a"), delete("k")).toBuilder();
    prepare.getPrepareBuilder().setClaim(YOUNG);

    assertThat(List.of(of(YOUNG, read("x"), put("k", "v")), prepare.build()))
        .allMatch(this::isRefused);
    assertThat(
            List.of(
                of(OLD, put("k", "v")),
                of(MIDDLE, put("k", "v")),
                of(YOUNG, put("x", "v"), check("k", ALWAYS)),
                txn(put("k", "v")),
                put("k", "v")))
        .noneMatch(this::isRefused);
    assertThat(replica.machine.screen(new byte[] {-1}, replica.nowMillis)).isEmpty();
  }

  @Test
  void theOldestClaimOnAKeyWins() {
    claim(MIDDLE, "k");
    claim(OLD, "k");
    claim(YOUNG, "k");
    replica.apply(of(MIDDLE, put("x", "v")));

    assertThat(isRefused(of(MIDDLE, put("k", "v")))).isTrue();
  }

  @Test
  void claimsEndAWhileAfterTheLastRead() {
    claim(OLD, "k");
    replica.waitMillis(60);
    claim(OLD, "other");
    replica.waitMillis(99);
    assertThat(isRefused(of(YOUNG, put("k", "v")))).isTrue();

    replica.waitMillis(1);

    assertThat(isRefused(of(YOUNG, put("k", "v")))).isFalse();
    assertThat(replica.machine.screensCommands()).isFalse();
  }

  @Test
  void anAbandonedReservationEndsWithTheNextEntryOrQuery() {
    List<Runnable> uses =
        List.of(
            () -> replica.apply(put("x", "v")), () -> replica.query(Query.getDefaultInstance()));
    for (Runnable use : uses) {
      claim(OLD, "k");
      replica.waitMillis(1_000);
      replica.groupMillis = replica.nowMillis;
      assertThat(replica.machine.screensCommands()).isTrue();

      use.run();

      assertThat(replica.machine.screensCommands()).isFalse();
    }
  }

  @Test
  void aRenewedClaimLastsLongerWithoutExtendingOtherClaims() {
    claim(OLD, "k");
    replica.waitMillis(5_000);
    claim(OLD, "k");
    claim(MIDDLE, "other");
    replica.waitMillis(999);
    assertThat(isRefused(of(YOUNG, put("k", "v")))).isTrue();
    assertThat(isRefused(of(YOUNG, put("other", "v")))).isFalse();

    replica.waitMillis(1);

    assertThat(isRefused(of(YOUNG, put("k", "v")))).isFalse();
    assertThat(replica.machine.screensCommands()).isFalse();
  }

  @Test
  void claimsEndWithTheirBatchButNotWithItsConflict() {
    Command.Builder prepare = prepare(attempt(1, "a"), delete("x")).toBuilder();
    prepare.getPrepareBuilder().setClaim(OLD);
    Snapshot.Builder release = Snapshot.newBuilder().setClaim(OLD).setEndsClaims(true);
    List<Runnable> ends =
        List.of(
            () -> replica.apply(of(OLD, put("k", "v"))),
            () -> replica.apply(prepare.build()),
            () -> replica.query(Query.newBuilder().setSnapshot(release).build()));
    for (Runnable end : ends) {
      claim(OLD, "k");
      replica.apply(of(OLD, put("k", "v", Conditions.changeRevisionIs(99))));
      assertThat(replica.machine.screensCommands()).isTrue();

      end.run();

      assertThat(replica.machine.screensCommands()).isFalse();
    }
  }

  @Test
  void aReadThatAwaitsItsTurnFollowsTheOlderBatch() {
    assertThat(hasTurn(OLD, "k")).isTrue();
    assertThat(hasTurn(OLD, "k")).isTrue();
    assertThat(hasTurn(YOUNG, "k")).isFalse();
    assertThat(hasTurn(MIDDLE, "other")).isTrue();

    replica.apply(of(OLD, put("k", "v")));

    assertThat(hasTurn(YOUNG, "k")).isTrue();
  }

  @Test
  void anOlderBatchWaitsForACommitThatIsAlreadyInTheLogAndIsNext() {
    claim(MIDDLE, "k");
    Command commit = of(MIDDLE, put("k", "v"));
    assertThat(isRefused(commit)).isFalse();
    assertThat(hasTurn(OLD, "k")).isFalse();
    assertThat(hasTurn(OLD, "k")).isFalse();

    replica.apply(commit);

    assertThat(hasTurn(YOUNG, "k")).isFalse();
    assertThat(hasTurn(OLD, "k")).isTrue();
  }

  @Test
  void waitingForACommitThatNeverAppliesTimesOut() {
    claim(MIDDLE, "k");
    assertThat(isRefused(of(MIDDLE, put("k", "v")))).isFalse();
    assertThat(hasTurn(OLD, "k")).isFalse();

    replica.waitMillis(100);

    assertThat(hasTurn(OLD, "k")).isTrue();
  }

  @Test
  void claimsDoNotAffectHowLogEntriesAreApplied() {
    KvReplica follower = KvReplica.owningAll();
    claim(OLD, "k");
    Command write = of(YOUNG, put("k", "v"));

    assertThat(replica.apply(write)).isEqualTo(follower.apply(write));
    assertThat(replica.machine.stateHash()).isEqualTo(follower.machine.stateHash());
  }

  @Test
  void aClaimIsIgnoredWhenTheTableIsFull() {
    String padding = "x".repeat(4_000);
    for (int i = 0; i < 2_100; i++) {
      claim(OLD, i + padding);
    }

    assertThat(isRefused(of(YOUNG, delete(0 + padding)))).isTrue();
    assertThat(isRefused(of(YOUNG, delete(2_099 + padding)))).isFalse();
  }

  private void claim(Claim claim, String key) {
    Query.Builder query = loose(readParts(key)).toBuilder();
    query.getSnapshotBuilder().setClaim(claim);
    replica.groupMillis = replica.nowMillis;
    assertThat(replica.query(query.build()).getStatus()).isEqualTo(STATUS_OK);
  }

  private boolean hasTurn(Claim claim, String key) {
    Query.Builder query = loose(readParts(key)).toBuilder();
    query.getSnapshotBuilder().setClaim(claim).setAwaitsTurn(true);
    replica.groupMillis = replica.nowMillis;
    return replica.query(query.build()).getStatus() == STATUS_OK;
  }

  private static Command of(Claim claim, Command... ops) {
    Command.Builder command = txn(ops).toBuilder();
    command.getCommitBuilder().setClaim(claim);
    return command.build();
  }

  private boolean isRefused(Command command) {
    return replica.machine.screensCommands()
        && replica
            .machine
            .screen(command.toByteArray(), replica.nowMillis)
            .filter(result -> KvReplica.parseResult(result).getStatus() == STATUS_CLAIMED)
            .isPresent();
  }
}
