package dev.flotilla.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.Configure;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.model.MvccRequests;
import dev.flotilla.simulation.model.RandomMvccRequests;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * H30: any client input must give the same result on every replica, stay within the limits, and
 * take effect at most once.
 */
class LimitsTest {
  private final TestStore store =
      new TestStore(new MvccSettings(50_000, 128, 10, 20_000, 2, 10, 16, 60_000, 60_000, 0));

  @AfterEach
  void close() {
    store.close();
  }

  private static Command numbered(Command command, long client, long seq) {
    return command.toBuilder().setClientIdLow(client).setSeq(seq).build();
  }

  @Test
  void aRepeatedTransactionGetsTheSameAnswerAndHasNoSecondEffect() {
    store.apply(MvccRequests.txn(MvccRequests.put("k", "before")));
    Command command =
        numbered(
            MvccRequests.txn(
                MvccRequests.put(
                    PutRequest.newBuilder()
                        .setKey(MvccRequests.utf8("k"))
                        .setValue(MvccRequests.utf8("mine"))
                        .setPrevKv(true)),
                MvccRequests.range(MvccRequests.allKeys())),
            5,
            1);
    CommandResult answer = store.apply(command);
    store.apply(MvccRequests.txn(MvccRequests.put("k", "somebody else's")));
    long hash = store.machine.stateHash();
    assertThat(store.apply(command)).isEqualTo(answer);
    assertThat(store.machine.stateHash()).isEqualTo(hash);
    assertThat(
            store.apply(numbered(MvccRequests.txn(MvccRequests.put("k", "x")), 5, 1)).getMessage())
        .contains("another command with the number 1");
  }

  /** The client has already been told that the command had no effect. */
  @Test
  void aRefusedCommandHasNoEffectWhenAnEarlierCopyArrivesLate() {
    Command command = numbered(MvccRequests.txn(MvccRequests.put("k", "v", 7)), 5, 1);
    assertThat(store.apply(command).getStatus()).isEqualTo(Status.STATUS_LEASE_NOT_FOUND);
    store.apply(MvccRequests.grant(7, 100));
    assertThat(store.apply(command).getStatus()).isEqualTo(Status.STATUS_LEASE_NOT_FOUND);
    assertThat(store.range(MvccRequests.allKeys()).getCount()).isZero();
  }

  @Test
  void aTransactionThatFailsHalfwayLeavesNothingBehind() {
    store.apply(MvccRequests.txn(MvccRequests.put("b", "v")));
    long revision = store.revision();
    MvccAudit before = store.machine.audit();
    CommandResult refused =
        store.apply(
            MvccRequests.txn(
                MvccRequests.put("a", "1"),
                MvccRequests.delete("b"),
                MvccRequests.put(
                    PutRequest.newBuilder().setKey(MvccRequests.utf8("c")).setIgnoreValue(true))));
    assertThat(refused.getStatus()).isEqualTo(Status.STATUS_KEY_NOT_FOUND);
    assertThat(refused.getRevision()).isEqualTo(revision);
    assertThat(store.machine.audit()).isEqualTo(before);
    assertThat(store.machine.stateHash()).isEqualTo(before.stateHash());
    store.apply(MvccRequests.txn(MvccRequests.put("a", "1")));
    assertThat(store.events(revision + 1, 0).getEvents().getEventsCount()).isEqualTo(1);
  }

  @Test
  void aRevisionChangesALimitedNumberOfKeys() {
    for (int i = 0; i < 11; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v")));
    }
    assertThat(store.apply(MvccRequests.txn(MvccRequests.deleteAll())).getStatus())
        .isEqualTo(Status.STATUS_TOO_LARGE);
    assertThat(store.range(MvccRequests.allKeys()).getCount()).isEqualTo(11);
    store.apply(MvccRequests.txn(MvccRequests.delete("k1")));
    assertThat(store.apply(MvccRequests.txn(MvccRequests.deleteAll())).getStatus())
        .isEqualTo(Status.STATUS_OK);
  }

  @Test
  void aTransactionsResultIsLimitedButAQueryIsPaged() {
    for (int i = 0; i < 3; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v".repeat(15_000))));
    }
    RequestOp all = MvccRequests.range(MvccRequests.allKeys());
    assertThat(store.apply(MvccRequests.txn(all)).getStatus()).isEqualTo(Status.STATUS_TOO_LARGE);
    assertThat(store.range(MvccRequests.allKeys()).getKvsCount()).isEqualTo(3);
    assertThat(store.apply(MvccRequests.txn(MvccRequests.put("k", "v".repeat(60_000)))).getStatus())
        .isEqualTo(Status.STATUS_TOO_LARGE);
  }

  @Test
  void aRangePageEndsAtTheRequestedPageSize() {
    for (int i = 0; i < 3; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k" + i, "v".repeat(15_000))));
    }
    Query.Builder query = Query.newBuilder().setRange(MvccRequests.allKeys());

    RangePage small = store.query(query.setPageBytes(20_000)).getRange();

    assertThat(small.getResponse().getKvsCount()).isEqualTo(2);
    assertThat(small.getNextKey()).isEqualTo(MvccRequests.utf8("k2"));
    assertThat(store.query(query.setPageBytes(0)).getRange().getNextKey().isEmpty()).isTrue();
  }

  @Test
  void operationsAreCountedThroughNestedTransactions() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addAllSuccess(Collections.nCopies(128, MvccRequests.range(MvccRequests.allKeys())));
    assertThat(store.apply(MvccRequests.txn(txn)).getStatus()).isEqualTo(Status.STATUS_OK);
    txn.addFailure(
        RequestOp.newBuilder()
            .setRequestTxn(
                TxnRequest.newBuilder().addSuccess(MvccRequests.range(MvccRequests.allKeys()))));
    assertThat(store.apply(MvccRequests.txn(txn)).getStatus())
        .isEqualTo(Status.STATUS_TOO_MANY_OPERATIONS);
    txn.clearFailure().addSuccess(MvccRequests.range(MvccRequests.allKeys()));
    assertThat(store.apply(MvccRequests.txn(txn)).getStatus())
        .isEqualTo(Status.STATUS_TOO_MANY_OPERATIONS);
  }

  @Test
  void aSortedRangeWithALimitKeepsOnlyWhatItReturns() {
    for (int i = 0; i < 50; i++) {
      store.apply(MvccRequests.txn(MvccRequests.put("k%02d".formatted(i), "v")));
    }
    RangeRequest.Builder oldest =
        MvccRequests.allKeys().setSortTargetValue(2).setSortOrderValue(2).setLimit(2);
    assertThat(store.range(oldest).getKvsList())
        .extracting(kv -> kv.getKey().toStringUtf8())
        .containsExactly("k49", "k48");
    assertThat(store.range(oldest).getMore()).isTrue();
  }

  @Test
  void clientsMayNotChangeTheSettings() throws IOException {
    Command configure = Command.newBuilder().setConfigure(Configure.getDefaultInstance()).build();
    long hash = store.machine.stateHash();
    CommittedEntry entry =
        new CommittedEntry(
            store.machine.applied().index() + 1,
            1,
            store.nowMillis,
            true,
            List.of(configure.toByteArray()));
    assertThat(
            CommandResult.parseFrom(store.machine.apply(List.of(entry)).getFirst().getFirst())
                .getStatus())
        .isEqualTo(Status.STATUS_INVALID);
    assertThat(store.machine.stateHash()).isEqualTo(hash);
  }

  @Test
  void deletesCompactionsRevokesAndRenewalsCountAsFreeingSpace() {
    for (Command command :
        List.of(
            MvccRequests.txn(MvccRequests.deleteAll()),
            MvccRequests.compact(5),
            MvccRequests.revoke(7),
            MvccRequests.renew(7))) {
      assertThat(store.machine.freesSpace(command.toByteArray())).as("%s", command).isTrue();
    }
    for (Command command :
        List.of(
            MvccRequests.txn(MvccRequests.deleteAll(), MvccRequests.put("k", "v")),
            MvccRequests.grant(7, 5))) {
      assertThat(store.machine.freesSpace(command.toByteArray())).as("%s", command).isFalse();
    }
  }

  @Test
  void aQueryCannotWrite() {
    Query.Builder query =
        Query.newBuilder().setTxn(TxnRequest.newBuilder().addFailure(MvccRequests.put("k", "v")));
    assertThat(store.query(query).getStatus()).isEqualTo(Status.STATUS_INVALID);
    query.setTxn(TxnRequest.newBuilder().addSuccess(MvccRequests.range(MvccRequests.allKeys())));
    assertThat(store.query(query).getTxn().getSucceeded()).isTrue();
  }

  @Test
  void corruptCommandsGiveTheSameResultOnEveryReplica() {
    Random random = new Random(30);
    try (TestStore other =
        new TestStore(new MvccSettings(50_000, 128, 10, 20_000, 2, 10, 16, 60_000, 60_000, 0))) {
      RandomMvccRequests requests = new RandomMvccRequests(random);
      for (int i = 0; i < 3_000; i++) {
        byte[] good = numbered(requests.command(store.revision()), 3, i + 1).toByteArray();
        byte[] bytes = Arrays.copyOf(good, random.nextInt(good.length + 3));
        for (int damage = random.nextInt(4); damage > 0 && bytes.length > 0; damage--) {
          bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        }
        assertThat(store.applyBytes(bytes)).isEqualTo(other.applyBytes(bytes));
        assertThat(store.queryBytes(bytes)).isEqualTo(other.queryBytes(bytes));
      }
      assertThat(store.machine.stateHash()).isEqualTo(other.machine.stateHash());
      assertThat(store.machine.audit().stateHash()).isEqualTo(store.machine.stateHash());
    }
  }
}
