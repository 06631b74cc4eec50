package dev.flotilla.mvcc;

import static dev.flotilla.simulation.model.MvccRequests.ALL;
import static dev.flotilla.simulation.model.MvccRequests.allKeys;
import static dev.flotilla.simulation.model.MvccRequests.deleteAll;
import static dev.flotilla.simulation.model.MvccRequests.put;
import static dev.flotilla.simulation.model.MvccRequests.txn;
import static dev.flotilla.simulation.model.MvccRequests.utf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.engine.MeasuredEngine;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.EventPage;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.model.MvccRequests;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Commands and queries hold little of what they read or change at a time. The hashes were recorded
 * with release 0.7.0, which held all of it. Never re-record them.
 */
final class MvccBoundsTest {
  private static final int KEYS = 120;
  private static final int KEY_BYTES = 100_000;
  private static final long BOUND = 3 << 20;
  private static final long LEASE = 7;

  private final MeasuredEngine engine = new MeasuredEngine(/* maxBatchBytes= */ 1 << 20);
  @AutoClose private final TestStore store = new TestStore(engine, MvccSettings.DEFAULT);
  private long seq;

  private static String longKey(int number) {
    return "%05d".formatted(number) + "k".repeat(KEY_BYTES);
  }

  private Command.Builder numbered(Command command) {
    return command.toBuilder().setLevel(Levels.MINIMUM).setClientIdLow(1).setSeq(++seq);
  }

  private CommandResult apply(Command command) {
    return store.apply(numbered(command).build());
  }

  private void putLongKeys(String value) {
    apply(MvccRequests.grant(LEASE, 60));
    for (int i = 0; i < KEYS; i++) {
      apply(txn(put(longKey(i), value, LEASE)));
    }
    engine.resetMeasurements();
  }

  private void assertBounded() {
    assertThat(engine.largestScanBytes()).as("read at once").isLessThan(BOUND);
    assertThat(engine.largestWriteBytes()).as("staged at once").isLessThan(BOUND);
  }

  private void assertHashAndBounds(String recorded) {
    assertThat(Long.toHexString(store.machine.stateHash())).isEqualTo(recorded);
    assertBounded();
    assertThat(store.machine.audit().stateHash()).isEqualTo(store.machine.stateHash());
  }

  @Test
  void aDeleteOfLongKeysIsOneRevision() {
    putLongKeys("v");
    long before = store.revision();

    CommandResult result = apply(txn(deleteAll()));

    assertThat(result.getTxn().getResponses(0).getResponseDeleteRange().getDeleted())
        .isEqualTo(KEYS);
    assertThat(store.revision()).isEqualTo(before + 1);
    assertHashAndBounds("a3e4ff382d52f6a6");
  }

  @Test
  void theEndOfALeaseWithLongKeysIsOneRevision() {
    putLongKeys("v");
    long before = store.revision();

    store.tickAfter(61_000);

    assertThat(store.machine.stats().keys()).isZero();
    assertThat(store.revision()).isEqualTo(before + 1);
    assertHashAndBounds("fde0756ba6fb7e03");
  }

  @Test
  void deferredDeletesOfLongKeysMoveInSteps() {
    putLongKeys("v".repeat(120_000));
    apply(txn(deleteAll()));
    engine.resetMeasurements();

    assertThat(store.work()).isPositive();

    assertHashAndBounds("bc29432355ed48dd");
  }

  @Test
  void theHistoryOfLongKeysIsCompactedInSteps() {
    putLongKeys("v");
    apply(txn(deleteAll()));
    apply(txn(put("last", "v")));
    engine.resetMeasurements();

    apply(MvccRequests.compact(store.revision()));
    store.work();

    assertHashAndBounds("813b62aaf2998083");
  }

  @Test
  void aRefusalUndoesADeleteThatHasSpilled() {
    putLongKeys("v");

    CommandResult result = apply(txn(deleteAll(), put("other", "v", /* lease= */ 404)));

    assertThat(result.getStatus()).isEqualTo(Status.STATUS_LEASE_NOT_FOUND);
    assertThat(store.machine.stats().keys()).isEqualTo(KEYS);
    assertHashAndBounds("95e5d05905207255");
  }

  /** A session stores the refusal, so its message is part of the state. */
  @Test
  void stepsDoNotChangeWhichLimitRefusesADelete() {
    MvccSettings settings = MvccSettings.of(Settings.newBuilder().setMaxChanges(40).build());
    RequestOp[] putsAndDelete =
        IntStream.rangeClosed(0, 20)
            .mapToObj(i -> i < 20 ? put("!" + i, "v") : deleteFrom(utf8("0"), false))
            .toArray(RequestOp[]::new);
    try (TestStore limited = new TestStore(settings)) {
      for (int i = 0; i < 41; i++) {
        if (i == 40) {
          assertThat(limited.apply(numbered(txn(putsAndDelete)).build()).getMessage())
              .isEqualTo("more than 40 keys would change at once");
        }
        limited.apply(txn(put(longKey(i), "v")));
      }

      assertThat(limited.apply(numbered(txn(putsAndDelete)).build()).getMessage())
          .isEqualTo("the transaction reads or deletes more than one may");
    }
  }

  private static RequestOp deleteFrom(ByteString key, boolean returnsPrevious) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(ALL).setPrevKv(returnsPrevious))
        .build();
  }

  @Test
  void theKeysThatADeleteReturnsAreLimitedFromLevel9On() {
    putLongKeys("v");
    Command delete = txn(deleteFrom(ALL, /* returnsPrevious= */ true));

    assertThat(store.apply(numbered(delete).setLevel(Levels.V0_8).build()).getStatus())
        .isEqualTo(Status.STATUS_TOO_LARGE);
    assertThat(apply(delete).getTxn().getResponses(0).getResponseDeleteRange().getPrevKvsCount())
        .isEqualTo(KEYS);
  }

  @Test
  void smallPutsThatRewriteLargeValuesSpill() {
    RequestOp[] rewrites = new RequestOp[30];
    for (int i = 0; i < rewrites.length; i++) {
      apply(txn(put("k" + i, "v".repeat(300_000))));
      rewrites[i] = put(PutRequest.newBuilder().setKey(utf8("k" + i)).setIgnoreValue(true));
    }

    assertThat(apply(txn(rewrites)).getStatus()).isEqualTo(Status.STATUS_OK);

    assertHashAndBounds("4f91e3f3420d09ff");
  }

  @Test
  void pagesOfLongKeysAreShort() {
    putLongKeys("v");
    long full = store.revision();
    apply(txn(put("later", "v")));

    EventPage events = store.events(1, 0).getEvents();
    GetLease.Builder keys = GetLease.newBuilder().setId(LEASE).setKeys(true);
    LeaseInfo lease = store.query(Query.newBuilder().setLease(keys)).getLease();
    int past = store.range(allKeys().setRevision(full)).getKvsCount();

    assertThat(events.getEventsCount()).isBetween(1, 20);
    assertThat(lease.getKeysCount()).isBetween(1, 20);
    assertThat(lease.getMore()).isTrue();
    assertThat(past).isBetween(1, 20);
    assertBounded();
  }

  @Test
  void aCountDoesNotReplayALargeHistory() {
    for (int i = 0; i < 300; i++) {
      apply(txn(put("a" + i, "v")));
    }
    var count = allKeys().setKey(utf8("a")).setCountOnly(true);
    assertThat(store.range(count).getCount()).isEqualTo(300);
    putLongKeys("v");

    assertThat(store.range(count).getCount()).isEqualTo(300);

    assertThat(engine.largestScanBytes()).isLessThan(5 << 20);
  }

  @Test
  void aPageOfLeasesEndsAfterLongOwners() {
    for (int id = 1; id <= KEYS; id++) {
      Command.Builder grant = MvccRequests.grant(id, 60).toBuilder();
      grant.getGrantLeaseBuilder().setOwner(longKey(id));
      apply(grant.build());
    }

    Query.Builder list = Query.newBuilder().setLeases(ListLeases.getDefaultInstance());

    assertThat(store.query(list).getLeases().getMore()).isTrue();
    assertBounded();
  }

  /** Returns an entry in which each of many clients writes, and reads a value of 300 kB. */
  private List<CommittedEntry> manyLargeResults() {
    apply(txn(put("large", "v".repeat(300_000))));
    Command command = txn(put("small", "v"), MvccRequests.range(allKeys()));
    List<byte[]> commands =
        IntStream.range(2, 42)
            .mapToObj(client -> numbered(command).setClientIdLow(client).build().toByteArray())
            .toList();
    long index = store.machine.applied().index() + 1;
    return List.of(new CommittedEntry(index, store.term, store.nowMillis, true, commands));
  }

  @Test
  void resultsBeyondTheLimitAreDroppedButStoredForRetries() {
    List<CommittedEntry> entry = manyLargeResults();

    List<byte[]> results = store.machine.apply(entry, /* maxResultBytes= */ 1 << 20).getFirst();

    assertThat(results.stream().filter(result -> !StateMachine.isDropped(result))).hasSize(3);
    long revision = store.revision();
    CommandResult retried = store.applyBytes(entry.getFirst().commands().getLast());
    assertThat(retried.getTxn().getResponses(1).getResponseRange().getKvsCount()).isEqualTo(2);
    assertThat(store.revision()).isEqualTo(revision);
  }

  @Test
  void sessionsWithLargeResultsSpill() {
    store.machine.apply(manyLargeResults());

    assertHashAndBounds("52a2f5c5a7c5046b");
  }

  @Test
  void sessionsWithLargeResultsDoNotWaitForTheEndOfTheBatch() {
    List<CommittedEntry> entry = manyLargeResults();
    engine.setFull(true);
    byte[] unknown = {};
    long next = entry.getFirst().index() + 1;
    // The second entry would stop the replica, if the sessions of the first had not spilled before.
    CommittedEntry fatal =
        new CommittedEntry(next, store.term, store.nowMillis, false, List.of(unknown));

    assertThatThrownBy(() -> store.machine.apply(List.of(entry.getFirst(), fatal)))
        .isInstanceOf(NoSpaceException.class);

    engine.setFull(false);
    store.machine.apply(entry);
    assertHashAndBounds("52a2f5c5a7c5046b");
  }

  /** Only a replica that replays its log has an hour in one batch. */
  @Test
  void aSessionThatRetiresWithinABatchOfLargeResultsIsStagedOnce() {
    apply(txn(put("large", "v".repeat(300_000))));
    Command command = txn(put("small", "v"), MvccRequests.range(allKeys()));
    List<byte[]> commands =
        IntStream.range(0, 20).mapToObj(_ -> numbered(command).build().toByteArray()).toList();
    List<byte[]> later = List.of(numbered(command).build().toByteArray());
    long index = store.machine.applied().index() + 1;
    long retiredMillis = store.nowMillis + MvccSettings.DEFAULT.sessionTtlMillis();

    store.machine.apply(
        List.of(
            new CommittedEntry(index, store.term, store.nowMillis, true, commands),
            new CommittedEntry(index + 1, store.term, retiredMillis, true, later)));

    assertThat(store.machine.stateHash()).isEqualTo(store.machine.audit().stateHash());
  }

  @Test
  void aDeleteThatFindsNoRoomToSpillIsAppliedAgainLater() {
    putLongKeys("v");
    long hash = store.machine.stateHash();
    Command delete = numbered(txn(deleteAll())).build();
    engine.setFull(true);

    assertThatThrownBy(() -> store.apply(delete)).isInstanceOf(NoSpaceException.class);
    assertThat(store.machine.stateHash()).isEqualTo(hash);
    assertThat(engine.openScratchStores()).isZero();

    engine.setFull(false);
    store.apply(delete);
    assertHashAndBounds("a3e4ff382d52f6a6");
  }
}
