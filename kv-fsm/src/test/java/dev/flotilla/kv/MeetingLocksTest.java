package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.batch;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.list;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.drop;
import static dev.flotilla.kv.TxnSteps.events;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.snapshot;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SKIPPED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What reads, writes, lists and expiry do when their key is locked. */
final class MeetingLocksTest {
  private static final Attempt FIRST = attempt(10, "anchor");
  private static final Attempt SECOND = attempt(20, "anchor");

  private final KvReplica replica = KvReplica.owningAll();

  @Test
  void everyWriteWaitsEvenForAKeyThatIsOnlyRead() {
    replica.apply(prepare(FIRST, read("{t}k")));
    List<Command> writes =
        List.of(
            put("{t}k", "v"),
            delete("{t}k"),
            add("{t}k", 1),
            touch("{t}k", 1, Commands.ALWAYS, false),
            txn(read("{t}k")),
            prepare(SECOND, read("{t}k")));
    long before = replica.machine.stateHash();

    for (Command write : writes) {
      CommandResult answer = replica.apply(from(1, 1, write));
      assertThat(answer.getStatus()).isEqualTo(STATUS_SLOT_MOVING);
      assertThat(answer.getLocked().getAttempt()).isEqualTo(FIRST);
    }

    assertThat(replica.machine.stateHash()).isEqualTo(before);
    assertThat(replica.get("{t}k").getStatus()).isEqualTo(STATUS_NOT_FOUND);
    assertThat(replica.apply(batch(0, put("{t}k", "v"), put("{t}j", "v"))).getResultsList())
        .map(CommandResult::getStatus)
        .containsExactly(STATUS_SKIPPED, STATUS_OK);
  }

  @Test
  void aRetryOfAWriteThatTookEffectDoesNotWait() {
    CommandResult first = replica.apply(from(1, 1, add("k", 1)));
    replica.apply(prepare(FIRST, add("k", 1)));

    assertThat(replica.apply(from(1, 1, add("k", 1)))).isEqualTo(first);
  }

  @Test
  void aBlockedTransactionIsToldTheOldestLockHolder() {
    replica.applyEntry(prepare(SECOND, read("a")), prepare(FIRST, read("b")));

    assertThat(replica.apply(txn(read("a"), read("b"))).getLocked().getAttempt()).isEqualTo(FIRST);
  }

  @Test
  void aReadWaitsForOneLockAtMost() {
    CommandResult prepared = replica.apply(prepare(FIRST, put("k", "1")));
    Query retry =
        Commands.get("k").toBuilder().setMetLock(replica.get("k").getLocked().getLock()).build();
    assertThat(replica.query(retry).getStatus()).isEqualTo(STATUS_SLOT_MOVING);

    replica.applyEntry(resolve(FIRST, prepared), prepare(SECOND, put("k", "2")));

    assertThat(replica.query(retry).getValue()).isEqualTo(utf8("1"));
    assertThat(replica.get("k").getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(replica.query(snapshot(read("k"))).getLocked().getAttempt()).isEqualTo(SECOND);
    assertThat(
            replica.query(Commands.get("k").toBuilder().setIgnoresLocks(true).build()).getValue())
        .isEqualTo(utf8("1"));
  }

  @Test
  void aPageEndsBeforeALockWithAWriteEvenOnAnAbsentKey() {
    replica.applyEntry(
        put("a", ""), put("b", ""), put("d", ""), prepare(FIRST, read("a"), put("c", "")));

    QueryResult page = replica.query(list("", 10));
    assertThat(page.getKeysCount()).isEqualTo(2);
    assertThat(page.getNextKey()).isEqualTo(utf8("c"));
    assertThat(replica.query(list("", 2)).getNextKey()).isEqualTo(utf8("c"));
    assertThat(replica.query(list("", 1)).getNextKey()).isEqualTo(utf8("b"));
    assertThat(replica.query(list("b", 10)).getNextKey()).isEmpty();
    assertThat(replica.query(list("", 10).toBuilder().setIgnoresLocks(true).build()).getKeysCount())
        .isEqualTo(3);
  }

  @Test
  void aPageThatWouldBeEmptyWaitsLikeARead() {
    CommandResult prepared = replica.apply(prepare(FIRST, put("c", "")));
    QueryResult refusal = replica.query(list("", 10));
    assertThat(refusal.getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    Query retry = list("", 10).toBuilder().setMetLock(refusal.getLocked().getLock()).build();

    replica.applyEntry(resolve(FIRST, prepared), prepare(SECOND, delete("c")));
    assertThat(replica.query(retry).getKeysCount()).isEqualTo(1);

    replica.applyEntry(put("a", ""), put("a", ""), delete("a"), prepare(FIRST, put("a", "")));
    assertThat(replica.query(retry).getLocked().getKey())
        .as("of another slot")
        .isEqualTo(utf8("a"));
  }

  @Test
  void aListWaitsForEveryLockThatWasThereWhenItBegan() {
    CommandResult first = replica.apply(prepare(FIRST, put("{t}a", "")));
    // This lock's transaction may have committed, and its client may be the one listing the keys.
    CommandResult second = replica.apply(prepare(SECOND, put("{t}b", "")));
    QueryResult refusal = replica.query(list("", 10));
    Query retry = list("", 10).toBuilder().setMetLock(refusal.getLocked().getLock()).build();

    replica.apply(resolve(FIRST, first));
    assertThat(replica.query(retry).getNextKey()).isEqualTo(utf8("{t}b"));

    replica.applyEntry(resolve(SECOND, second), prepare(attempt(30, "anchor"), delete("{t}a")));
    assertThat(replica.query(retry).getKeysCount()).isEqualTo(2);
  }

  @Test
  void aLockedKeyExpiresOnlyAfterItsLock() {
    replica.applyEntry(putFor("k", "v", 100), prepare(FIRST, read("k")));
    assertThat(replica.value("k")).isEqualTo("v");

    replica.tickAfter(100);
    assertThat(events(replica)).isEmpty();
    assertThat(replica.machine.wake()).isEmpty();
    assertThat(List.of(Commands.get("k"), list("", 9), snapshot(read("k"))))
        .allMatch(query -> replica.query(query).getStatus() == STATUS_SLOT_MOVING);

    replica.apply(drop(FIRST, "k"));
    replica.tickAfter(0);
    assertThat(events(replica)).containsExactly("k deleted");
  }

  @Test
  void aPreparedWriteIsEvaluatedAtItsPrepareTime() {
    replica.applyEntry(putFor("k", "v", 100), putFor("j", "v", 100));
    long preparedAt = replica.nowMillis;
    CommandResult prepared =
        replica.apply(prepare(FIRST, touch("k", 5_000, Commands.ALWAYS, false), put("j", "new")));
    replica.tickAfter(1_000);

    replica.apply(resolve(FIRST, prepared));

    assertThat(events(replica)).containsExactly("j=new@2");
    assertThat(replica.value("k")).isEqualTo("v");
    assertThat(replica.get("k").getRevision()).isEqualTo(1);
    assertThat(replica.get("k").getExpiresAtMillis()).isEqualTo(preparedAt + 5_000);
  }
}
