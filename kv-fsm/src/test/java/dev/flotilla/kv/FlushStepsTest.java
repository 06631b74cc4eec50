package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.proto.kv.v1.MoveStatus.MOVE_STATUS_EARLY;
import static dev.flotilla.proto.kv.v1.Status.STATUS_INVALID;
import static dev.flotilla.proto.kv.v1.Status.STATUS_IN_PROGRESS;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_SLOT_MOVING;
import static dev.flotilla.proto.kv.v1.Status.STATUS_WRONG_SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.PrepareFlush;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replica audits its indexes and counters after every entry. */
final class FlushStepsTest {
  /** More than two steps of the sweep remove, so the last keys stay stored. */
  private static final int KEYS = 600;

  private static final String PREFIX = "redis/0/{t}";
  private static final String LAST = key(KEYS - 1);
  private static final String OTHER_DATABASE = "redis/1/{t}";
  private static final Attempt FLUSH = attempt(2, "primary");

  private final KvReplica group = KvReplica.owningAll();
  private final KvReplica target = MoveSteps.withoutSlots(KvSettings.DEFAULT);
  private final MoveSteps move = new MoveSteps(group, target, 2);

  FlushStepsTest() {
    group.applyEntry(
        IntStream.range(0, KEYS).mapToObj(i -> put(key(i), "old")).toArray(Command[]::new));
    group.apply(put(OTHER_DATABASE, "kept"));
  }

  private static String key(int number) {
    return PREFIX + (1_000 + number);
  }

  private static Command prepareFlush(int slot, int databases) {
    PrepareFlush.Builder step = PrepareFlush.newBuilder().setAttempt(FLUSH);
    return Command.newBuilder().setPrepareFlush(step.setSlot(slot).setDatabases(databases)).build();
  }

  private CommandResult lock() {
    return group.apply(prepareFlush(0, 1));
  }

  private void flush() {
    group.apply(resolve(FLUSH, lock()));
  }

  /** Runs the background work to its end, and returns the events for watches. */
  private static List<String> sweep(KvReplica replica) {
    List<String> events = new ArrayList<>();
    for (Optional<Wake> wake = replica.machine.wake();
        wake.isPresent() && wake.get().atMillis() < replica.nowMillis + 60_000;
        wake = replica.machine.wake()) {
      replica.applyRaw(false, wake.get().command());
      events.addAll(TxnSteps.events(replica));
    }
    return events;
  }

  private static KeyspaceCount count(KvReplica replica) {
    Query query = Query.newBuilder().setCount(CountKeyspace.newBuilder().setDatabase(0)).build();
    return Stream.generate(() -> replica.query(query).getCount())
        .limit(100)
        .filter(count -> count.getState() == KeyspaceCount.State.STATE_COUNTED)
        .findFirst()
        .orElseThrow();
  }

  private static JournalPage rollCall(KvReplica replica, ReadJournal.Builder request) {
    byte[] page = replica.machine.rollCall(request.addKeys(utf8(LAST)).build().toByteArray());
    return Objects.requireNonNull(Messages.parse(JournalPage.parser(), page));
  }

  /** Checks that every kind of reader finds exactly these keys in database 0. */
  private static void assertKeys(KvReplica replica, String... expected) {
    List<ByteString> names = Stream.of(expected).map(Commands::utf8).toList();
    assertThat(replica.get(LAST).getStatus()).isEqualTo(STATUS_NOT_FOUND);
    assertThat(
            replica.query(TxnSteps.snapshot(read(LAST))).getEvaluated().getResults(0).getStatus())
        .isEqualTo(STATUS_NOT_FOUND);
    assertThat(rollCall(replica, ReadJournal.newBuilder()).getRecords(0).getState())
        .isEqualTo(JournalRecord.State.STATE_ABSENT);
    Query.Builder list = Commands.list("redis/0/", 1_000).toBuilder().setKnowsTypes(true);
    list.getListBuilder().setFollowsMoves(true);
    Query full = list.build();
    list.getListBuilder().setNamesOnly(true);
    Query namesOnly = list.build();
    list.getListBuilder().getSlotsBuilder().addSlots(MoveSteps.SLOT);
    for (Query query : List.of(full, namesOnly, list.build())) {
      QueryResult page = replica.query(query);
      assertThat(page.getStatus()).isEqualTo(STATUS_OK);
      assertThat(page.getKeysList().stream().map(KeyInfo::getKey).toList()).isEqualTo(names);
    }
    SizeStep.Builder sizes = SizeStep.newBuilder().addSlots(MoveSteps.SLOT).setTo(utf8("redis/1"));
    assertThat(
            replica
                .query(Query.newBuilder().setSizes(sizes).build())
                .getSizes()
                .getFoldersList()
                .stream()
                .mapToLong(FolderSum::getKeys)
                .sum())
        .isEqualTo(names.size());
    assertThat(count(replica).getDatabasesList().stream().mapToLong(DatabaseCount::getKeys).sum())
        .isEqualTo(names.size());
    List<ByteString> copied = new ArrayList<>();
    new KvCopy(replica.engine)
        .scanKeys(
            MoveSteps.SLOT, KeyInterval.ofPrefix(utf8(PREFIX)), (name, _) -> copied.add(name));
    assertThat(copied).isEqualTo(names);
    assertThat(replica.value(OTHER_DATABASE)).isEqualTo("kept");
  }

  @Test
  void flushedKeysAreHiddenBeforeTheSweepAndAfterARestart() {
    flush();
    assertKeys(group);
    assertThat(group.apply(Commands.add(key(500), 1)).getNumber()).isEqualTo(1);
    assertKeys(group, key(500));
    assertThat(group.machine.stats().keys()).isGreaterThan(KEYS / 2);

    KvReplica restarted = new KvReplica(group.engine, KvOptions.unassigned());
    assertKeys(restarted, key(500));
    sweep(restarted);
    assertKeys(restarted, key(500));
    assertThat(restarted.machine.stats().keys()).isEqualTo(2);
  }

  @Test
  void theReportedSizeOmitsFlushedKeys() {
    group.apply(put("plain", ""));
    flush();
    assertThat(group.machine.size().keys()).isEqualTo(2);
    group.applyEntry(put(LAST, "new"), put("plain", "new"), putFor("brief", "", 100));
    assertThat(group.machine.size().keys()).isEqualTo(4);
    group.tickAfter(100);
    assertThat(group.machine.size().keys()).isEqualTo(3);
    flush();

    KvReplica restarted = new KvReplica(group.engine, KvOptions.unassigned());
    assertThat(restarted.machine.stats().keys()).isGreaterThan(2);
    assertThat(restarted.machine.size().keys()).isEqualTo(2);
    sweep(restarted);
    assertThat(restarted.machine.size().keys()).isEqualTo(2);
  }

  @Test
  void watchesGetEachDeletionOnceAndBeforeTheNextWrite() {
    flush();
    List<String> events = new ArrayList<>(TxnSteps.events(group));
    long revision = group.apply(put(LAST, "new")).getRevision();
    assertThat(TxnSteps.events(group))
        .containsExactly(LAST + " deleted", LAST + "=new@" + revision);

    events.addAll(sweep(group));
    assertThat(events)
        .isEqualTo(IntStream.range(0, KEYS - 1).mapToObj(i -> key(i) + " deleted").toList());
  }

  @Test
  void aWatchOnAPartOfTheDatabaseIsToldOfTheFlush() {
    flush();

    assertThat(flushEvents(PREFIX)).containsExactly(utf8(PREFIX));
    assertThat(flushEvents("redis/")).containsExactly(utf8("redis/0/"));
    assertThat(flushEvents("redis/1/")).isEmpty();
  }

  @Test
  void onlyTheDeletionsAfterTheFlushItselfAreMarkedAsFlushed() {
    flush();
    assertThat(flushEvents(key(0))).as("the flush, but not the key's deletion").hasSize(1);

    group.applyRaw(false, group.machine.wake().orElseThrow().command());
    assertThat(flushEvents(PREFIX)).isNotEmpty().hasSameSizeAs(TxnSteps.events(group));
  }

  @Test
  void deletionsThatTheFlushOfAnotherDatabaseSweepsAreMarkedAsFlushed() {
    flush();

    group.apply(resolve(FLUSH, group.apply(prepareFlush(0, 1 << 5))));

    assertThat(flushEvents(PREFIX)).isNotEmpty().hasSameSizeAs(TxnSteps.events(group));
  }

  private List<ByteString> flushEvents(String prefix) {
    Query.Builder query = Query.newBuilder();
    query
        .getEventsBuilder()
        .setRevision(group.machine.applied().index())
        .setKey(utf8(prefix))
        .setRangeEnd(Objects.requireNonNull(KeyInterval.ofPrefix(utf8(prefix)).end()))
        .setWithNotes(true);
    byte[] answer = group.machine.query(query.build().toByteArray(), 0);
    var result = Messages.parse(dev.flotilla.proto.mvcc.v1.QueryResult.parser(), answer);
    return Objects.requireNonNull(result).getEvents().getEventsList().stream()
        .filter(Event::getFlushed)
        .map(event -> event.getKv().getKey())
        .toList();
  }

  @Test
  void aSecondFlushHidesWhatWasWrittenBehindTheSweep() {
    flush();
    group.apply(put(key(0), "new"));
    flush();
    sweep(group);
    assertKeys(group);
    assertThat(group.machine.stats().keys()).isEqualTo(1);
  }

  @Test
  void aDatabaseWithTooManyKeysToListIsHiddenInEverySlot() {
    group.applyEntry(
        IntStream.range(0, 4_000).mapToObj(i -> put("redis/0/" + i, "")).toArray(Command[]::new));
    group.apply(put("redis/0/~", ""));
    flush();
    assertThat(group.get("redis/0/~").getStatus()).isEqualTo(STATUS_NOT_FOUND);
  }

  private static String prefixInSlot(int slot) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "redis/0/{" + i + "}")
        .filter(prefix -> Slots.of(utf8(prefix)) == slot)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Flushes while the sweep has other work, so that the tombstone of the test's keys stays pending.
   */
  private void flushWithPendingTombstone() {
    group.applyEntry(
        IntStream.range(0, 300).mapToObj(i -> put("redis/0/" + i, "")).toArray(Command[]::new));
    flush();
    assertThat(group.engine.get(KeyCodec.tombstone(MoveSteps.SLOT))).isNull();
  }

  @Test
  void aPendingTombstoneHidesOnlyEarlierWritesAndSurvivesARestart() {
    flushWithPendingTombstone();
    assertKeys(group);
    KvReplica restarted = new KvReplica(group.engine, KvOptions.unassigned());
    assertThat(restarted.machine.stateHash()).isEqualTo(group.machine.stateHash());
    assertKeys(restarted);
    restarted.apply(put(key(500), "new"));
    assertKeys(restarted, key(500));
    sweep(restarted);
    assertKeys(restarted, key(500));
    assertThat(restarted.machine.stats().keys()).isEqualTo(2);
  }

  @Test
  void eachFlushedDatabaseRaisesTheRevisionOfAPendingSlot() {
    long before = new KvCopy(group.engine).revisionOf(MoveSteps.SLOT);
    flushWithPendingTombstone();
    assertThat(new KvCopy(group.engine).revisionOf(MoveSteps.SLOT)).isEqualTo(before + 1);
    group.apply(resolve(FLUSH, group.apply(prepareFlush(0, 2))));
    assertThat(group.apply(put(LAST, "new")).getRevision()).isEqualTo(before + 3);
  }

  @Test
  void aPendingTombstoneGoesWithARestoreAndAMove() {
    flushWithPendingTombstone();
    assertKeys(restore());
    move.run();
    assertKeys(target);
  }

  @Test
  void aRestoreInPlaceRemovesTheKeysUnderPendingTombstones() {
    flushWithPendingTombstone();
    KvRestore restore =
        new KvRestore(
            new AppliedPosition(9_000, 1),
            5,
            KvSettings.DEFAULT,
            List.of(KvReplica.ALL_SLOTS),
            0,
            0);
    Optional<KvCopy> old = Optional.of(new KvCopy(group.engine));
    CutDecisions cut = CutDecisions.of(_ -> old);
    restore.reuse(group.engine);
    restore.endTransactions(group.engine, cut);
    assertThat(new KvCopy(group.engine).keys()).isEqualTo(1);
  }

  @Test
  void repeatedFlushesDoNotKeepTheSweepInEmptySlots() {
    group.applyEntry(
        IntStream.range(0, 100).mapToObj(i -> put("redis/1/" + i, "")).toArray(Command[]::new));
    // A step passes 16 empty slots, so only a sweep that resumes gets this far.
    String prefix = prefixInSlot(100);
    group.applyEntry(
        IntStream.range(KEYS, 4_500).mapToObj(i -> put(prefix + i, "")).toArray(Command[]::new));
    long before = group.machine.stats().keys();

    for (int i = 0; i < 10; i++) {
      group.tickAfter(1);
      flush();
    }

    assertThat(group.machine.stats().keys()).isLessThan(before);
  }

  @Test
  void aFlushedKeyThatIsDueIsNotSubtractedFromTheCount() {
    group.apply(putFor(LAST, "old", 100));
    flush();
    group.apply(put(key(0), "new"));
    group.groupMillis = group.nowMillis + 100;
    assertKeys(group, key(0));
    group.tickAfter(100);
    assertThat(count(group).getExpiredKeys()).isZero();
  }

  @Test
  void theLockBlocksItsDatabaseUntilItIsDropped() {
    JournalPage cached = rollCall(group, ReadJournal.newBuilder());
    lock();

    assertThat(group.get(LAST).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(group.query(Commands.list("", 1)).getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    assertThat(count(group).hasOldestLockMillis()).isTrue();
    JournalPage next = rollCallAfter(cached);
    assertThat(next.getContinues()).isFalse();
    assertThat(next.getRecords(0).getState()).isEqualTo(JournalRecord.State.STATE_UNAVAILABLE);
    assertThat(group.applyEntry(put("redis/0/new", ""), prepare(attempt(9, "x"), read(LAST))))
        .allMatch(result -> result.getStatus() == STATUS_SLOT_MOVING);
    assertThat(group.apply(largeLock()).getWaitingOpsList()).containsExactly(0);
    assertThat(group.apply(put(OTHER_DATABASE, "")).getStatus()).isEqualTo(STATUS_OK);
    assertThat(TxnSteps.unfinished(group, ListUnfinished.newBuilder().setLimit(9)).getLocksCount())
        .isEqualTo(1);

    group.apply(
        resolve(FLUSH, CommandResult.newBuilder().addLocks(SlotLock.getDefaultInstance()).build()));
    assertThat(group.value(LAST)).isEqualTo("old");
  }

  @Test
  void aKeyThatWasCachedUnderAnEarlierReadLockIsInvalidated() {
    Attempt reader = attempt(1, "x");
    CommandResult readLock = group.apply(prepare(reader, read(LAST)));
    assertThat(lock().getStatus()).isEqualTo(STATUS_IN_PROGRESS);
    JournalPage cached = rollCall(group, ReadJournal.newBuilder());
    assertThat(cached.getRecords(0).getState()).isEqualTo(JournalRecord.State.STATE_PRESENT);

    group.apply(resolve(reader, readLock));
    assertThat(lock().getStatus()).isEqualTo(STATUS_OK);

    assertThat(rollCallAfter(cached).getContinues()).isFalse();
  }

  private JournalPage rollCallAfter(JournalPage last) {
    return rollCall(
        group,
        ReadJournal.newBuilder().setJournal(last.getJournal()).setPosition(last.getPosition()));
  }

  private static Command largeLock() {
    Command.Builder step = Command.newBuilder();
    step.getLargeStepBuilder()
        .setKind(LargeStep.Kind.KIND_LOCK)
        .setAttempt(attempt(1, "x"))
        .addOps(TxnSteps.check(LAST, Condition.getDefaultInstance()));
    return step.build();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void prepareWaitsForEarlierLocks(boolean isLarge) {
    Attempt earlier = attempt(1, "x");
    CommandResult locks = group.apply(isLarge ? largeLock() : prepare(earlier, put(LAST, "late")));
    assertThat(lock().getStatus()).isEqualTo(STATUS_IN_PROGRESS);
    group.apply(resolve(earlier, locks));
    assertThat(lock().getStatus()).isEqualTo(STATUS_OK);
    flush();
    assertKeys(group);
  }

  @Test
  void aLateCopyOfPrepareDeletesNothing() {
    CommandResult decided = lock();
    group.applyEntry(resolve(FLUSH, decided), put(key(0), "new"));
    lock();
    group.apply(resolve(FLUSH, decided));
    assertKeys(group, key(0));
  }

  @Test
  void aWrongSlotOrDatabaseIsRefused() {
    assertThat(group.applyEntry(prepareFlush(1, 1), prepareFlush(-1, 1)))
        .allMatch(result -> result.getStatus() == STATUS_WRONG_SHARD);
    assertThat(group.applyEntry(prepareFlush(0, 0), prepareFlush(0, 1 << 16)))
        .allMatch(result -> result.getStatus() == STATUS_INVALID);
  }

  @Test
  void aLockAndAHandoverExcludeEachOther() {
    CommandResult locked = lock();
    assertThat(MoveSteps.send(group, move.freeze()).getStatus()).isEqualTo(MOVE_STATUS_EARLY);
    group.apply(resolve(FLUSH, locked));
    move.seal();
    assertThat(lock().getStatus()).isEqualTo(STATUS_SLOT_MOVING);
    move.commit();

    MoveSteps back = new MoveSteps(target, group, 3);
    lock();
    MoveSteps.ok(MoveSteps.send(target, back.freeze()));
    assertThat(MoveSteps.send(group, back.importing(back.nextPage())).getStatus())
        .isEqualTo(MOVE_STATUS_EARLY);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void hiddenKeysMoveWithTheirTombstone(boolean copiedBeforeTheFlush) {
    if (copiedBeforeTheFlush) {
      move.copyPage();
    }
    flush();
    group.apply(put(key(500), "new"));
    move.run();

    assertThat(group.machine.size().keys()).isZero();
    assertThat(target.machine.size().keys()).isBetween(0L, 2L);
    assertKeys(target, key(500));
    target.apply(put("{t}plain", ""));
    assertThat(target.machine.size().keys()).isEqualTo(3);
    target.apply(Commands.delete("{t}plain"));
    assertThat(count(group).getDatabasesList()).isEmpty();
    assertThat(sweep(target)).contains(LAST + " deleted");
    assertThat(target.machine.stats().keys()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis/0/", "redis/"})
  void aQuotaEvictsNothingForFlushedKeys(String prefix) {
    QuotaOrders.set(group, QuotaOrders.evicting(prefix));
    flush();
    group.apply(put(key(0), "new"));

    assertThat(QuotaOrders.use(group).getKeys()).isLessThanOrEqualTo(2);
    assertThat(QuotaOrders.find(group, QuotaOrders.goal(group, prefix, 100), true).getVictimsList())
        .isEmpty();
    sweep(group);
    assertThat(QuotaOrders.use(group).getKeys()).isEqualTo(prefix.equals("redis/") ? 2 : 1);
  }

  /** Restores only the slot of the keys, which is not the one that stores the lock. */
  private KvReplica restore() {
    List<SlotRange> slot = List.of(new SlotRange(MoveSteps.SLOT, MoveSteps.SLOT + 1));
    KvRestore restore =
        new KvRestore(new AppliedPosition(9_000, 1), 5, KvSettings.DEFAULT, slot, 0, 0);
    KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "restored");
    Optional<KvCopy> old = Optional.of(new KvCopy(group.engine));
    restore.build(engine, _ -> old, _ -> {});
    restore.endTransactions(engine, CutDecisions.of(_ -> old));
    return new KvReplica(engine, KvOptions.unassigned());
  }

  @Test
  void aRestoreFollowsTheDecisionAndStoresNoFlushedKey() {
    CommandResult locked = lock();
    assertThat(restore().value(LAST)).isEqualTo("old");

    group.apply(TxnSteps.commit(1, FLUSH, locked, read("primary")));
    assertKeys(restore());

    group.applyEntry(resolve(FLUSH, locked), put(key(500), "new"));
    KvReplica restored = restore();
    assertKeys(restored, key(500));
    assertThat(restored.machine.stats().keys()).isEqualTo(2);
  }
}
