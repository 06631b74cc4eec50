package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.proto.kv.v1.MoveStatus.MOVE_STATUS_EARLY;
import static dev.flotilla.proto.kv.v1.RangeStep.Kind.KIND_LOCK;
import static dev.flotilla.proto.kv.v1.RangeStep.Kind.KIND_PREPARE;
import static dev.flotilla.proto.kv.v1.RangeStep.Kind.KIND_RELEASE;
import static dev.flotilla.proto.kv.v1.RangeStep.Kind.KIND_RENEW;
import static dev.flotilla.proto.kv.v1.Status.STATUS_FENCED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_IN_PROGRESS;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.RangeStep;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replica audits its indexes and counters after every entry. */
final class RangeStepsTest {
  private static final String DATABASE = "redis/0/";
  private static final String PREFIX = DATABASE + "{t}seat:";
  private static final String KEY = PREFIX + "1";
  private static final String OUTSIDE = DATABASE + "{t}other";
  private static final int LEASE_MILLIS = 800;

  private KvReplica group = KvReplica.owningAll();

  /** A lock's coordinator. A lower age is older. */
  private final class Holder {
    final Attempt id;
    final RangeStep.Builder step;

    Holder(int age, String prefix, String infix) {
      id = attempt(1, "primary").toBuilder().setRandom(age).build();
      step =
          RangeStep.newBuilder()
              .setAttempt(id)
              .setLock(SlotLock.newBuilder().setSlot(MoveSteps.SLOT))
              .addPatterns(KeyPatterns.of(utf8(prefix), utf8(infix)))
              .setStartMillis(age)
              .setLeaseMillis(LEASE_MILLIS);
    }

    Holder(int age) {
      this(age, PREFIX, "");
    }

    Command command(RangeStep.Kind kind) {
      return Command.newBuilder().setRangeStep(step.setKind(kind)).build();
    }

    Status send(RangeStep.Kind kind) {
      CommandResult result = group.apply(command(kind));
      result.getLocksList().forEach(step::setLock);
      return result.getStatus();
    }

    Holder lock() {
      assertThat(send(KIND_LOCK)).isEqualTo(STATUS_OK);
      return this;
    }

    boolean hasTurn() {
      Query probe = Query.newBuilder().setProbeRange(step).build();
      return group.query(probe).getEvaluated().getStatus() == STATUS_OK;
    }

    CommandResult lockKey(String key) {
      LargeStep.Builder intent =
          LargeStep.newBuilder()
              .setKind(LargeStep.Kind.KIND_LOCK)
              .setAttempt(id)
              .setStartMillis(step.getStartMillis())
              .addOps(TxnSteps.check(key, Condition.getDefaultInstance()));
      return group.apply(Command.newBuilder().setLargeStep(intent).build());
    }
  }

  private Status write(String key) {
    return group.apply(put(key, "v")).getStatus();
  }

  private CommandResult prepareFlush() {
    PrepareFlush.Builder step =
        PrepareFlush.newBuilder().setAttempt(attempt(2, "flush")).setDatabases(1);
    return group.apply(Command.newBuilder().setPrepareFlush(step).build());
  }

  @Test
  void aLockRefusesEveryKindOfWriteAndNoRead() {
    write(KEY);
    Holder holder = new Holder(5).lock();

    assertThat(write(PREFIX + "new")).isEqualTo(STATUS_SLOT_MOVING);
    for (Command refused :
        List.of(
            Commands.delete(KEY),
            TxnSteps.txn(put(KEY, "")),
            prepare(attempt(9, "x"), put(KEY, "")))) {
      assertThat(group.apply(refused).getLocked().getAttempt()).isEqualTo(holder.id);
    }
    assertThat(prepareFlush().getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(group.value(KEY)).isEqualTo("v");
    assertThat(write(OUTSIDE)).isEqualTo(STATUS_OK);

    assertThat(holder.send(KIND_RELEASE)).isEqualTo(STATUS_OK);
    assertThat(write(KEY)).isEqualTo(STATUS_OK);
  }

  @Test
  void onlyKeysWithTheInfixAfterThePrefixAreLocked() {
    Holder holder = new Holder(5, DATABASE, "is");
    holder.step.addPatterns(KeyPatterns.of(utf8(DATABASE + "a"), utf8("")));
    holder.lock();
    new Holder(6, "redis/1/", "").lock();

    assertThat(write(DATABASE + "list")).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(write(DATABASE + "a1")).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(write(DATABASE + "b")).isEqualTo(STATUS_OK);
    assertThat(write("redis/2/list")).isEqualTo(STATUS_OK);
  }

  @Test
  void aLockIsGrantedOnceTheKeyLocksUnderItAreGone() {
    Attempt txn = attempt(9, "x");
    CommandResult prepared = group.apply(prepare(txn, put(KEY, "new")));
    group.apply(prepare(attempt(10, "x"), put(OUTSIDE, "")));
    Holder holder = new Holder(5);

    assertThat(holder.hasTurn()).isTrue();
    assertThat(holder.send(KIND_LOCK)).isEqualTo(STATUS_IN_PROGRESS);
    assertThat(write(PREFIX + "new")).isEqualTo(STATUS_SLOT_MOVING);
    group.apply(resolve(txn, prepared));
    holder.lock();
  }

  @Test
  void nobodyWaitsBehindALockThatWaitsForALongTransaction() {
    new Holder(9).lockKey(KEY);
    group.tickAfter(1_000);
    Holder holder = new Holder(5);

    assertThat(holder.hasTurn()).isFalse();
    assertThat(group.apply(holder.command(KIND_LOCK)).getMustAbort()).isTrue();
    assertThat(write(PREFIX + "new")).isEqualTo(STATUS_OK);
    assertThat(new Holder(6, PREFIX + "2", "").hasTurn()).isTrue();
  }

  @Test
  void anIntentIsFoundAfterARestartBesideNewerOnes() {
    Holder large = new Holder(4);
    large.lockKey(KEY);
    group = new KvReplica(group.engine, KvOptions.unassigned());
    large.lockKey(OUTSIDE);

    assertThat(new Holder(5).send(KIND_LOCK)).isEqualTo(STATUS_IN_PROGRESS);
    new Holder(6, "redis/1/", "").lock();
  }

  @Test
  void conflictsBetweenAttemptsFollowWaitDie() {
    Holder holder = new Holder(5).lock();
    Holder older = new Holder(4, DATABASE, "");
    Holder younger = new Holder(6, DATABASE, "");

    assertThat(older.send(KIND_LOCK)).isEqualTo(STATUS_IN_PROGRESS);
    assertThat(group.apply(older.command(KIND_LOCK)).getMustAbort()).isFalse();
    assertThat(group.apply(younger.command(KIND_LOCK)).getMustAbort()).isTrue();
    assertThat(older.lockKey(KEY).getWaitingOpsList()).containsExactly(0);
    assertThat(older.lockKey(KEY).getMustAbort()).isFalse();
    assertThat(younger.lockKey(KEY).getMustAbort()).isTrue();
    assertThat(holder.lockKey(KEY).getWaitingOpsList()).isEmpty();
  }

  @Test
  void aFlushKeepsALockOut() {
    assertThat(prepareFlush().getStatus()).isEqualTo(STATUS_OK);
    assertThat(new Holder(5).send(KIND_LOCK)).isEqualTo(STATUS_IN_PROGRESS);
    new Holder(6, "redis/1/", "").lock();
  }

  @Test
  void theGroupEndsALeaseAndTheHolderNoticesTheGap() {
    Holder holder = new Holder(5).lock();
    group.tickAfter(LEASE_MILLIS / 2);
    assertThat(holder.send(KIND_RENEW)).isEqualTo(STATUS_OK);
    assertThat(group.machine.wake().orElseThrow().atMillis())
        .isEqualTo(group.machine.clockMillis() + LEASE_MILLIS);
    group.tickAfter(LEASE_MILLIS * 3 / 4);
    assertThat(write(KEY)).isEqualTo(STATUS_SLOT_MOVING);

    group.waitMillis(LEASE_MILLIS);
    assertThat(write(KEY)).isEqualTo(STATUS_OK);
    group.apply(holder.command(KIND_LOCK)); // a late copy
    assertThat(holder.send(KIND_RENEW)).isEqualTo(STATUS_FENCED);
    assertThat(holder.send(KIND_PREPARE)).isEqualTo(STATUS_FENCED);
    assertThat(holder.send(KIND_RELEASE)).isEqualTo(STATUS_FENCED);
  }

  @Test
  void aPreparedLockLastsUntilItIsResolved() {
    Holder holder = new Holder(5).lock();
    ListUnfinished.Builder list = ListUnfinished.newBuilder().setLimit(10);
    assertThat(TxnSteps.unfinished(group, list).getLocksList()).isEmpty();
    assertThat(holder.send(KIND_PREPARE)).isEqualTo(STATUS_OK);
    holder.send(KIND_RENEW); // a late copy
    group.tickAfter(10 * LEASE_MILLIS);

    assertThat(write(KEY)).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(group.machine.stats().lockedKeys()).isEqualTo(1);
    assertThat(TxnSteps.unfinished(group, list).getLocks(0).getAttempt()).isEqualTo(holder.id);
    group.apply(TxnSteps.drop(holder.id, KEY));
    assertThat(write(KEY)).isEqualTo(STATUS_OK);
  }

  @Test
  void timeStandsStillUnderALock() {
    group.applyEntry(putFor(KEY, "v", 200), putFor(PREFIX + "gone", "v", 50));
    group.waitMillis(100);
    Holder holder = new Holder(5, DATABASE, "").lock();
    group.tickAfter(200);

    Query.Builder list = Commands.list(DATABASE, 10).toBuilder().setKnowsTypes(true);
    list.getListBuilder().setNamesOnly(true);
    assertThat(group.query(list.build()).getKeysList())
        .singleElement()
        .matches(key -> key.getKey().equals(utf8(KEY)));
    Query count = Query.newBuilder().setCount(CountKeyspace.newBuilder().setDatabase(0)).build();
    assertThat(group.query(count).getCount().getDatabases(0).getKeys()).isEqualTo(1);
    assertThat(group.get(KEY).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(group.get(PREFIX + "gone").getStatus()).isEqualTo(STATUS_NOT_FOUND);
    assertThat(group.machine.wake().orElseThrow().atMillis()).isGreaterThan(group.nowMillis);

    holder.lockKey(KEY);
    Query.Builder own = TxnSteps.snapshot(read(KEY)).toBuilder();
    own.getSnapshotBuilder().setOwner(holder.id);
    assertThat(group.query(own.build()).getEvaluated().getResults(0).getValue())
        .isEqualTo(utf8("v"));
  }

  private List<String> listAsOf(long snapshot, int limit, Runnable betweenPages) {
    List<String> names = new ArrayList<>();
    Query.Builder list = Commands.list(DATABASE, limit).toBuilder().setKnowsTypes(true);
    list.getListBuilder().setNamesOnly(true).setAsOf(snapshot);
    do {
      betweenPages.run();
      QueryResult page = group.query(list.build());
      assertThat(page.getStatus()).isEqualTo(STATUS_OK);
      assertThat(page.getKeysCount()).isLessThanOrEqualTo(limit);
      page.getKeysList().forEach(key -> names.add(key.getKey().toStringUtf8()));
      list.getListBuilder().setFrom(page.getNextKey());
    } while (!list.getList().getFrom().isEmpty());
    return names;
  }

  private void changeRandomKeys(Random random, int count, boolean mayLock) {
    for (int i = 0; i < count; i++) {
      String key = PREFIX + random.nextInt(30);
      switch (random.nextInt(mayLock ? 7 : 6)) {
        case 0 -> write(key);
        case 1, 2 -> group.apply(putFor(key, "v", 1 + random.nextInt(60)));
        case 3 -> group.apply(Commands.delete(key));
        case 4 -> group.waitMillis(random.nextInt(10));
        case 5 -> group.tickAfter(random.nextInt(10));
        default -> {
          Attempt txn = attempt(10 + random.nextInt(1_000_000), "x");
          CommandResult prepared = group.apply(prepare(txn, put(key, "new")));
          if (random.nextBoolean()) {
            group.apply(resolve(txn, prepared));
          }
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void aSnapshotHasTheNamesThatItsLockHad(int seed) {
    Random random = new Random(seed);
    changeRandomKeys(random, 60, /* mayLock= */ false);
    Holder holder = new Holder(5).lock();
    List<String> expected = listAsOf(0, 100, () -> {});
    group.waitMillis(10);
    assertThat(holder.send(RangeStep.Kind.KIND_SNAPSHOT)).isEqualTo(STATUS_OK);

    for (int limit = 1; limit < 9; limit *= 2) {
      assertThat(listAsOf(5, limit, () -> changeRandomKeys(random, 4, /* mayLock= */ true)))
          .isNotEmpty()
          .isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"release", "flush", "move", "age", "size"})
  void aSnapshotEndsRatherThanShowOtherNames(String cause) {
    Holder holder = new Holder(5).lock();
    holder.send(RangeStep.Kind.KIND_SNAPSHOT);
    switch (cause) {
      case "release" -> holder.send(KIND_RELEASE);
      case "flush" -> group.apply(resolve(attempt(2, "flush"), prepareFlush()));
      case "move" -> new MoveSteps(group, MoveSteps.withoutSlots(KvSettings.DEFAULT), 2).run();
      case "age" -> {
        group.waitMillis(200_000);
        write(KEY);
      }
      default ->
          group.applyEntry(
              IntStream.range(0, 2_100)
                  .mapToObj(i -> put(PREFIX + i + "k".repeat(4_000), ""))
                  .toArray(Command[]::new));
    }

    Query.Builder list = Commands.list(DATABASE, 1).toBuilder();
    list.getListBuilder().setAsOf(5);
    assertThat(group.query(list.build()).getStatus()).isEqualTo(STATUS_INVALID);
  }

  @Test
  void aLockAndAHandoverExcludeEachOther() {
    KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
    MoveSteps move = new MoveSteps(group, target, 2);
    Holder holder = new Holder(5).lock();
    move.copyPage();
    target.tickAfter(2 * LEASE_MILLIS); // The copy of the lock is not the target's to end.
    assertThat(MoveSteps.send(group, move.freeze()).getStatus()).isEqualTo(MOVE_STATUS_EARLY);
    holder.send(KIND_RELEASE);
    Holder next = new Holder(6, "redis/1/", "");
    next.step.getLockBuilder().setSlot(0);
    assertThat(next.hasTurn()).isFalse();

    move.seal();
    assertThat(next.send(KIND_LOCK)).isEqualTo(STATUS_SLOT_MOVING);
    move.commit();
    assertThat(target.apply(put(KEY, "")).getStatus()).isEqualTo(STATUS_OK);
  }

  @Test
  void writersThatWereRefusedGetAPause() {
    Holder unnoticed = new Holder(4).lock();
    group.tickAfter(50);
    unnoticed.send(KIND_RELEASE);
    Holder holder = new Holder(5);
    assertThat(holder.hasTurn()).isTrue();

    holder.lock().step.setPauseFactor(9);
    group.tickAfter(50);
    write(KEY);
    holder.send(KIND_RELEASE);
    Holder script = new Holder(6);
    assertThat(script.hasTurn()).isFalse();
    assertThat(new Holder(7, "redis/1/", "").hasTurn()).isTrue();
    group.tickAfter(100);
    assertThat(script.hasTurn()).isTrue();
    assertThat(holder.hasTurn()).isFalse();
    group.tickAfter(450);
    assertThat(holder.hasTurn()).isTrue();
  }

  @Test
  void theOldestWaiterIsNext() {
    Holder holder = new Holder(5).lock();
    Holder wide = new Holder(6, DATABASE, "");
    Holder narrow = new Holder(7, OUTSIDE, "");
    assertThat(narrow.hasTurn()).isTrue();
    assertThat(wide.hasTurn()).isFalse();
    assertThat(narrow.hasTurn()).isFalse();

    holder.send(KIND_RELEASE);
    assertThat(wide.hasTurn()).isTrue();
    wide.lock().send(KIND_RELEASE);
    assertThat(narrow.hasTurn()).isTrue();
  }

  @Test
  void aRestartKeepsALockAndARestoreDropsIt() {
    new Holder(5).lock().send(KIND_PREPARE);
    KvReplica restarted = new KvReplica(group.engine, KvOptions.unassigned());
    assertThat(restarted.apply(put(KEY, "")).getStatus()).isEqualTo(STATUS_SLOT_MOVING);

    KvRestore restore =
        new KvRestore(
            new AppliedPosition(9_000, 1),
            5,
            KvSettings.DEFAULT,
            List.of(KvReplica.ALL_SLOTS),
            0,
            0);
    Optional<KvCopy> old = Optional.of(new KvCopy(group.engine));
    InMemoryEngine engine = new InMemoryEngine(new SimulatedDisk(), "restored");
    restore.build(engine, _ -> old, _ -> {});
    restore.endTransactions(engine, CutDecisions.of(_ -> old));
    KvReplica restored = new KvReplica(engine, KvOptions.unassigned());
    assertThat(restored.apply(put(KEY, "")).getStatus()).isEqualTo(STATUS_OK);
  }

  @Test
  void aFullDiskAcceptsALockAndBadStepsAreInvalid() {
    assertThat(group.machine.freesSpace(new Holder(5).command(KIND_LOCK).toByteArray())).isTrue();

    Holder holder = new Holder(5);
    holder.step.clearPatterns();
    assertThat(holder.send(KIND_LOCK)).isEqualTo(STATUS_INVALID);
    holder.step.getLockBuilder().setSlot(-1);
    assertThat(holder.send(KIND_RELEASE)).isEqualTo(STATUS_INVALID);
    assertThat(new Holder(-1).send(KIND_LOCK)).isEqualTo(STATUS_INVALID);
  }
}
