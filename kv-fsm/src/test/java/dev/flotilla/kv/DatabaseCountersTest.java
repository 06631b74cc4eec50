package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.KeyspaceCount.State;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link KvReplica} also compares the counters with a scan after each entry. */
class DatabaseCountersTest {
  private KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  private static Query query(int database) {
    return Query.newBuilder().setCount(CountKeyspace.newBuilder().setDatabase(database)).build();
  }

  private KeyspaceCount count(int database) {
    return replica.query(query(database)).getCount();
  }

  private KeyspaceCount countAll() {
    return replica
        .query(Query.newBuilder().setCount(CountKeyspace.getDefaultInstance()).build())
        .getCount();
  }

  /** The size of database 0, once the group's scans are complete. */
  private static long size(KvReplica group) {
    KeyspaceCount count;
    do {
      count = group.query(query(0)).getCount();
    } while (count.getState() == State.STATE_SCANNING
        || count.getState() == State.STATE_COUNTING_EXPIRED);
    assertThat(count.getState()).isEqualTo(State.STATE_COUNTED);
    return count.getDatabasesList().stream().mapToLong(DatabaseCount::getKeys).sum();
  }

  private void applyEach(int count, IntFunction<Command> command) {
    replica.applyEntry(IntStream.range(0, count).mapToObj(command).toArray(Command[]::new));
  }

  private void restart() {
    replica = new KvReplica(replica.engine, KvOptions.unassigned());
  }

  /** Commits as release 0.5 does, without the header's extension, and restarts. */
  private void upgrade() {
    ReplicatedState earlier =
        new ReplicatedState(replica.engine) {
          @Override
          protected byte[] groupMetadataRecord() {
            return new byte[0];
          }
        };
    earlier.load();
    earlier.commit(earlier.applied());
    restart();
  }

  @Test
  void onlyTheSixteenDatabasesCount() {
    for (String name :
        "0/ 1/a 9/a 10/a 15/ 16/a 01/a 20/a 100/a 1 10 1x/ :/a //a cursors/1".split(" ", -1)) {
      replica.applyEntry(put("redis/" + name, "v"), put("other/" + name, "v"));
    }
    assertThat(countAll().getDatabasesList())
        .allMatch(database -> database.getKeys() == 1)
        .extracting(DatabaseCount::getDatabase)
        .containsExactly(0, 1, 9, 10, 15);
    assertThat(replica.query(query(16)).getStatus()).isEqualTo(Status.STATUS_INVALID);
    assertThat(replica.query(query(-1)).getStatus()).isEqualTo(Status.STATUS_INVALID);
  }

  @Test
  void ttlsAndExpiriesAreCountedAndSurviveARestart() {
    applyEach(4, i -> putFor("redis/0/" + i, "v", 10_000L * (i + 1)));
    replica.apply(put("redis/0/3", "without a TTL"));
    replica.tickAfter(10_000);
    restart();

    assertThat(countAll().getDatabasesList())
        .containsExactly(
            DatabaseCount.newBuilder().setKeys(3).setKeysWithTtl(2).setTtlSeconds(30).build());
    assertThat(countAll().getExpiredKeys()).isEqualTo(1);
  }

  @Test
  void anExpiredKeyIsSubtractedBeforeItIsSwept() {
    replica.applyEntry(
        put("redis/0/a", "v"), putFor("redis/0/b", "v", 5), putFor("redis/1/b", "v", 5));
    replica.groupMillis = replica.nowMillis + 5;
    assertThat(size(replica)).isEqualTo(1);

    applyEach(10_000, i -> putFor("redis/0/" + i, "v", 5));
    assertThat(size(replica)).isEqualTo(1);
  }

  @Test
  void theCountOfABacklogFollowsSweepsWritesAndTheQuerysTime() {
    applyEach(10_600, i -> putFor("redis/0/" + i, "v", i < 10 ? 60 : 50));
    long start = replica.nowMillis;
    replica.groupMillis = start + 60;
    assertThat(count(0).getState()).isEqualTo(State.STATE_COUNTING_EXPIRED);
    assertThat(size(replica)).isZero();
    replica.groupMillis = start + 55;
    assertThat(size(replica)).isEqualTo(10);

    replica.waitMillis(50);
    replica.applyEntry(put("redis/0/100", "v"), putFor("redis/0/new", "v", 1));
    assertThat(count(0).getDatabases(0).getKeys()).isEqualTo(11);
  }

  @Test
  void namesAreListedWithoutTheirRecordsDespiteABacklogInAnotherDatabase() {
    replica.apply(putFor("redis/0/a", "v", 60_000));
    applyEach(20, i -> putFor("redis/1/" + i, "v", 5));
    replica.groupMillis = replica.nowMillis + 5;
    Query.Builder query = Query.newBuilder().setKnowsTypes(true);
    query.getListBuilder().setNamesOnly(true).setLimit(10).setMaxBytes(1_000);
    assertThat(replica.query(query.build()).getKeysList()).hasSize(1);

    query.getListBuilder().setTo(ByteString.copyFromUtf8("redis/1"));
    assertThat(replica.query(query.build()).getKeys(0).getRevision()).isZero();
    query.getListBuilder().clearTo().setFrom(ByteString.copyFromUtf8("redis/1"));
    assertThat(replica.query(query.build()).getKeysList()).isEmpty();
  }

  @Test
  void aDatabaseWithoutTtlsIsCountedDespiteABacklogOfOtherRecords() {
    replica.apply(put("redis/0/a", "v"));
    applyEach(10_001, i -> putFor("redis/1/" + i, "v", 5));
    replica.groupMillis = replica.nowMillis + 5;

    assertThat(size(replica)).isEqualTo(1);
  }

  @Test
  void writesAndRestartsDuringTheScanAfterAnUpgradeCountOnce() {
    applyEach(500, i -> put("redis/0/" + i, "v"));
    long hash = replica.machine.stateHash();
    upgrade();
    for (int i = 0; i < 10; i++) {
      assertThat(count(0).getState()).isEqualTo(State.STATE_SCANNING);
    }
    assertThat(replica.machine.stateHash()).isEqualTo(hash);

    applyEach(200, i -> delete("redis/0/" + i));
    restart();
    applyEach(100, i -> put("redis/0/new" + i, "v"));
    assertThat(size(replica)).isEqualTo(400);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRestoreKeepsTheCounts(boolean reusesFiles, boolean isOfEarlierRelease) {
    applyEach(50, i -> putFor("redis/0/" + i, "v", 10_000));
    replica.apply(
        TxnSteps.txn(TypedSteps.create("redis/0/h", "root", TypedSteps.contents(2, "p"))));
    if (isOfEarlierRelease) {
      upgrade();
    }
    long shiftMillis = reusesFiles ? 0 : 5_000;
    KvRestore restore =
        new KvRestore(
            new AppliedPosition(100, 1),
            2,
            KvSettings.DEFAULT,
            List.of(KvReplica.ALL_SLOTS),
            shiftMillis,
            0);
    KvEngine engine =
        reusesFiles ? replica.engine : new InMemoryEngine(new SimulatedDisk(), "state");

    if (reusesFiles) {
      restore.reuse(engine);
    } else {
      KvCopy old = new KvCopy(replica.engine);
      restore.build(engine, _ -> Optional.of(old), _ -> {});
    }
    replica = new KvReplica(engine, KvOptions.unassigned());

    assertThat(size(replica)).isEqualTo(51);
    assertThat(countAll().getDatabases(0).getTtlSeconds())
        .isEqualTo(50 * (10 + shiftMillis / 1_000));
  }

  @Test
  void aFollowerCompletesItsScanWithoutQueries() {
    replica.apply(put("redis/0/a", "v"));
    upgrade();
    for (int i = 0; i < 1_100; i++) {
      replica.apply(Commands.tick());
    }
    assertThat(count(0).getDatabases(0).getKeys()).isEqualTo(1);
  }

  @Test
  void aMovingSlotCountsOnlyWhereItIsServed() {
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      applyEach(5_000, i -> put("redis/0/{t}" + i, "v")); // more than one step of a scan
      replica.apply(put("redis/0/{u}", "v"));
      MoveSteps move = new MoveSteps(replica, target, 2);
      move.copyPage();
      assertThat(List.of(size(replica), size(target))).containsExactly(5_001L, 0L);

      replica.apply(delete("redis/0/{t}0"));
      move.seal();
      assertThat(target.query(query(0)).getFrozen()).isTrue();
      MoveSteps.send(target, move.activate());
      MoveSteps.send(replica, move.release());
      assertThat(count(0).getState()).isEqualTo(State.STATE_SCANNING);
      MoveSteps.send(replica, move.trim(100));
      assertThat(List.of(size(replica), size(target))).containsExactly(1L, 4_999L);

      restart();
      assertThat(size(replica)).isEqualTo(1);
      move.trimAll(replica);
      assertThat(size(replica)).isEqualTo(1);
    }
  }

  @Test
  void aKeyThatExpiredDuringAMoveIsNotCounted() {
    try (KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT)) {
      replica.apply(putFor("redis/0/{t}", "v", 5));
      MoveSteps move = new MoveSteps(replica, target, 2);
      move.seal();
      target.tickAfter(5);
      replica.tickAfter(5);
      move.commit();
      assertThat(target.query(query(0)).getCount().getState())
          .isEqualTo(State.STATE_EXPIRY_BACKLOG);

      target.tickAfter(0);
      assertThat(size(target)).isZero();
      assertThat(target.query(query(0)).getCount().getExpiredKeys()).isEqualTo(1);
      assertThat(countAll().getExpiredKeys()).isZero();
    }
  }

  @Test
  void onlyLocksThatMayChangeTheCountAreReported() {
    replica.apply(putFor("redis/1/read", "v", 5));
    Attempt attempt = TxnSteps.attempt(1, "anchor");
    replica.apply(
        TxnSteps.prepare(attempt, put("redis/10/new", "v"), TxnSteps.read("redis/1/read")));
    assertThat(count(10).getOldestLockMillis()).isEqualTo(replica.nowMillis);
    assertThat(count(1).hasOldestLockMillis()).isFalse();

    replica.tickAfter(5);
    assertThat(count(1).hasOldestLockMillis()).isTrue();
    assertThat(count(1).getOldestLockMillis()).isZero();
  }
}
