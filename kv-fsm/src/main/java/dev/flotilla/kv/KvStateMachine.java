package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.LockMemory;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.move.MoveQueries;
import dev.flotilla.kv.quota.QuotaAudit;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RangeLockRecord;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.EngineStateMachine;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.kv.txn.TxnQueries;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.Wake;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The key-value state machine of one Raft group. Commands, queries and their results are the
 * serialized {@code Command}, {@code CommandResult}, {@code Query} and {@code QueryResult} messages
 * of kv.proto. Nodes may also send the messages of quota.proto and of move.proto. The state machine
 * also answers the balancers' roll calls.
 */
public final class KvStateMachine extends EngineStateMachine<KvState> {
  /**
   * A hint for the storage engine: keys with a two-byte prefix of at least this value, such as
   * index entries, need fast scans.
   */
  public static final int SCANNED_PREFIX = KeyCodec.ORDERED_INDEX;

  /** A hint for the read pool: {@link LikelyReads} does not predict the pages of collections. */
  public static final Predicate<byte[]> PREFETCHABLE_KEYS = key -> !KeyCodec.isPart(key);

  /**
   * The command that advances the replicated clock, so that keys expire without writes. The node
   * polls {@link #wake} for the next command to propose, and compares the arrays by reference, so a
   * new array for each poll would look like a different command.
   */
  private static final byte[] TICK = encode(Tick.newBuilder());

  private static final byte[] ENABLE_BACKGROUND_EXPIRY =
      encode(Tick.newBuilder().setBackgroundExpiry(true));

  private static final byte[] ENABLE_PACED_SWEEP = encode(Tick.newBuilder().setPacedSweep(true));

  /** How long before its first record expires a group advances its {@link SweepMode}. */
  private static final long ENABLE_AHEAD_MILLIS = 1_000;

  /** The result of a write to a key that an older optimistic transaction has reserved. */
  private static final byte[] KEY_RESERVED =
      CommandResult.newBuilder().setStatus(Status.STATUS_CLAIMED).build().toByteArray();

  private static final byte[] TRY_LATER =
      CommandResult.newBuilder().setStatus(Status.STATUS_SLOT_MOVING).build().toByteArray();

  private static final byte[] TOO_MANY_LOCKS =
      CommandResult.newBuilder().setStatus(Status.STATUS_TOO_MANY_LOCKS).build().toByteArray();

  private final KvOptions options;
  private final LockMemory lockMemory;
  private final LockMemory.Share ownLocks;
  private final RecordStore records;
  private final CommandExecutor commands;
  private final FlushSteps flushes;
  private final RangeSteps ranges;
  private final QueryExecutor queries;
  private final MoveQueries moveQueries;
  private final InvalidationLogQueries rollCalls;

  private final QuotaSteps quotas;

  private final SlotSampler sampler;
  private final LargeValues largeValues;

  /** Identifies this replica's pages in {@link #largeValues}, without keeping the replica alive. */
  private final Object pageOwner = new Object();

  private volatile KvStats stats;

  /** Loads the state from the engine. Closing the state machine closes the engine. */
  public KvStateMachine(KvEngine engine, KvOptions options) {
    this(engine, options, KvMemory.MAX_HISTORY_BYTES);
  }

  /** {@code historyBytes} is the memory for the {@link ChangeHistory}, capped at 8 MiB. */
  public KvStateMachine(KvEngine engine, KvOptions options, int historyBytes) {
    this(engine, options, historyBytes, InvalidationLog.MAX_CHANGES);
  }

  /**
   * {@code maxInvalidations} is the capacity of the {@link InvalidationLog}. A balancer's cache
   * that falls further behind is cleared.
   */
  public KvStateMachine(
      KvEngine engine, KvOptions options, int historyBytes, int maxInvalidations) {
    this(
        engine,
        options,
        KvMemory.withHistory(historyBytes, maxInvalidations),
        KvMemory.Shared.alone());
  }

  /** Loads the state from the engine, for one of a process's many groups. */
  public KvStateMachine(
      KvEngine engine, KvOptions options, KvMemory memory, KvMemory.Shared shared) {
    super(engine, opened -> new KvState(opened, memory, shared));
    this.largeValues = shared.largeValues();
    this.options = options;
    sampler = state().slotSampler();
    records = state().openRecords(expiry());
    KeyValues keyValues = new KeyValues(state(), records);
    quotas =
        new QuotaSteps(
            engine,
            state(),
            state(),
            state().quotas(),
            records,
            keyValues::evict,
            names -> prefetchRecords(() -> names.stream().map(KeyCodec::dataKey).toList()));
    flushes = new FlushSteps(state(), records);
    ranges = new RangeSteps(state(), records);
    commands =
        new CommandExecutor(
            state(),
            records,
            keyValues,
            new MoveExecutor(state(), records.sessions(), records),
            quotas,
            flushes,
            this::reclaimSpace);
    moveQueries = new MoveQueries(state());
    rollCalls = new InvalidationLogQueries(state(), records, engine::readsAreSlow);
    queries =
        new QueryExecutor(engine, state(), records, new TxnQueries(keyValues, records), quotas);
    stats = state().stats();
    lockMemory = shared.locks();
    ownLocks = lockMemory.new Share();
    countLocks();
  }

  private void countLocks() {
    ownLocks.set(state().locks().lockedKeysExcludingIntents(), state().locks().lockedKeyBytes());
  }

  @Override
  public void prefetch(List<CommittedEntry> entries) {
    checkUsable();
    var _ = engine().prefetch(() -> LikelyReads.of(entries, state()));
  }

  /** Leaves out the large records, because a write reads only their summaries. */
  @Override
  protected void prefetchRecords(Supplier<List<byte[]>> keys) {
    super.prefetchRecords(() -> state().summaries().withoutSummary(keys.get()));
  }

  @Override
  public CompletableFuture<?> prefetchQuery(byte[] query, boolean isRollCall) {
    checkUsable();
    MoveQuery move = isRollCall ? null : Messages.parse(MoveQuery.parser(), query);
    if (move != null && move.hasSurvey()) {
      return moveQueries.prefetch(move);
    }
    if (!isRollCall
        && Messages.parse(Query.parser(), query) instanceof Query read
        && read.hasReadPin()) {
      return state().pins().whenReadable(read.getReadPin());
    }
    return engine()
        .prefetch(() ->
            // A roll call omits large values, but an ordinary query reads them.
            isRollCall
                ? state().summaries().withoutSummary(LikelyReads.ofRollCall(query))
                : LikelyReads.ofQuery(query));
  }

  @Override
  protected void beginEntry(CommittedEntry entry) {
    state().watchHistory().begin(entry.index());
    if (entry.term() == applied().term()) {
      state().reservations().releaseExpired(entry.stampMillis());
    } else {
      state().reservations().clear(); // they were those of an earlier leader
    }
    state().pins().releaseExpired();
    // Deferred records return to the expiry index once their slots have stopped migrating.
    state().deferredExpiry().reinsert(expiry());
    records.parts().beginSweep(sweepMode(), entry.fromClients());
    ranges.endLeases();
  }

  @Override
  protected long maxSweptMillis() {
    return records.ranges().oldestGrantMillis();
  }

  /** A Resolve takes about as much memory as its Prepare. */
  @Override
  protected long pendingBytes() {
    return state().locks().lockedKeyBytes();
  }

  @Override
  protected int newParts() {
    return records.parts().newParts();
  }

  /** Removes an expired record, or defers that until its slot's migration has ended. */
  @Override
  protected void sweep(ExpiryIndex.DueEntry due) {
    if (state().slotMigrations().isMoving(KeyCodec.slotOf(due.recordKey()))) {
      state().deferredExpiry().defer(due, expiry());
    } else {
      records.expire(due);
    }
  }

  @Override
  public boolean freesSpace(byte[] command) {
    return FullDisk.freesSpace(command);
  }

  /** Returns whether the command writes data but eventually frees space, as setting a TTL does. */
  @Override
  public boolean leadsToSpace(byte[] command) {
    return FullDisk.leadsToSpace(command);
  }

  /**
   * Returns whether an oversized request is acceptable. Only a transaction's steps and its snapshot
   * reads may exceed the size of one key and its value.
   */
  @Override
  public boolean acceptsLarge(byte[] request, boolean isCommand) {
    if (request.length > TxnLimits.MAX_STEP_BYTES) {
      return false;
    }
    if (isCommand) {
      Command command = Messages.parse(Command.parser(), request);
      return command != null
          && (command.hasPrepare() || command.hasCommit() || command.hasLargeStep());
    }
    Query query = Messages.parse(Query.parser(), request);
    return query != null && query.hasSnapshot();
  }

  @Override
  public boolean screensCommands() {
    return !state().reservations().isEmpty()
        || lockMemory.isFull()
        || state().watches().mayOverflow();
  }

  /**
   * Rejects a command before it is proposed if it writes a reserved key, if it would lock keys
   * while the {@link LockMemory} is full, or if it would apply more of a large transaction's writes
   * than {@linkplain RecentWatches watchers} can receive.
   */
  @Override
  public Optional<byte[]> screen(byte[] command, long groupMillis) {
    Command step = Messages.parse(Command.parser(), command);
    if (step != null && step.hasPrepare() && lockMemory.isFull()) {
      return Optional.of(TOO_MANY_LOCKS);
    }
    if (state().watches().mayOverflow()
        && state().watches().wouldOverflow(groupMillis)
        && step != null
        && step.getResolve().getAttempt().getBallot() == TxnLimits.LARGE_BALLOT) {
      return Optional.of(TRY_LATER);
    }
    return step != null && state().reservations().checkConflict(step, groupMillis)
        ? Optional.of(KEY_RESERVED)
        : Optional.empty();
  }

  @Override
  public ByteString withTimeAhead(ByteString command, long aheadMillis) {
    return WallClockTimes.withTimeAhead(command, aheadMillis);
  }

  @Override
  protected byte[] execute(byte[] command, boolean fromClient) {
    MessageLite result = commands.execute(command, fromClient);
    return areResultsWanted() ? result.toByteArray() : DROPPED_RESULT;
  }

  @Override
  protected byte[] executeQuery(byte[] query, QueryTime time) {
    state().reservations().releaseExpired(time.nowMillis());
    byte[] shared = largeValues.page(pageOwner, applied().index(), query);
    if (shared != null) {
      return shared;
    }
    MessageLite result = queries.execute(query, /* fromNode= */ false, time);
    byte[] encoded = result.toByteArray();
    if (result instanceof QueryResult history && history.hasEvents()) {
      largeValues.offerPage(pageOwner, applied().index(), query, encoded);
    }
    return encoded;
  }

  @Override
  protected void onClosed() {
    ownLocks.set(0, 0);
    state().pins().releaseAll();
    state().reservations().clear();
  }

  /** Answers a query from a node rather than a client, at the group's time {@code groupMillis}. */
  @Override
  public byte[] queryOwn(byte[] query, long groupMillis) {
    checkUsable();
    state().reservations().releaseExpired(groupMillis);
    MoveQuery move = Messages.parse(MoveQuery.parser(), query);
    return move == null || move.getOpCase() == MoveQuery.OpCase.OP_NOT_SET
        ? queries
            .execute(
                query, /* fromNode= */ true, QueryTime.at(groupMillis).notBefore(clockMillis()))
            .toByteArray()
        : moveQueries.execute(move, groupMillis).toByteArray();
  }

  @Override
  public byte[] rollCall(byte[] request) {
    checkUsable();
    return rollCalls.serve(request);
  }

  /** Answers from any thread, or returns empty if that is slow or the index is not yet applied. */
  @Override
  public Optional<byte[]> tryRollCall(byte[] request, long minIndex, long groupMillis) {
    return rollCalls.tryServe(request, minIndex, groupMillis);
  }

  @Override
  protected void onStateChanged() {
    state().invalidationLog().publish(applied().index());
    state().databaseCounters().afterCommit();
    countLocks();
    stats = state().stats();
  }

  /** Returns the group's slots and the progress of its latest slot migrations. */
  public SlotReport slotReport() {
    checkUsable();
    return moveQueries.report();
  }

  /** Recomputes the state hash and counts from all records. Slow. */
  public StateAudit audit() {
    checkUsable();
    return StateAudit.of(engine(), state());
  }

  /** Describes each Redis database's key counter that differs from a full scan. Slow. */
  public List<String> auditDatabaseCounts() {
    checkUsable();
    return state().databaseCounters().audit();
  }

  /** Returns a description of each quota counter that differs from a full scan. Slow. */
  public List<String> auditQuotaCounts() {
    checkUsable();
    return QuotaAudit.findMismatches(engine(), state().quotas(), state());
  }

  /** Returns the next internal command that the leader should propose, and when. */
  @Override
  public Optional<Wake> wake() {
    checkUsable();
    if (state().slotTable().epoch() == 0 && options.initialEpoch() != 0) {
      return Optional.of(new Wake(0, initialAssignment()));
    }
    if (state().deferredExpiry().hasEntriesToReinsert()) {
      return Optional.of(new Wake(0, tick(applied().index()), BackgroundKind.CLEANUP));
    }
    byte[] quotaScanStep = quotas.nextScanStep();
    if (quotaScanStep != null) {
      return Optional.of(
          mayPace()
              ? new Wake(0, ENABLE_PACED_SWEEP)
              : new Wake(0, quotaScanStep, BackgroundKind.CLEANUP));
    }
    long leaseEnd = records.ranges().firstLeaseEndMillis();
    Optional<Wake> expiryTick =
        wakeForSweep()
            .filter(sweep -> sweep.atMillis() < leaseEnd)
            .or(() ->
                leaseEnd == RangeLockRecord.NEVER
                    ? Optional.empty()
                    : Optional.of(new Wake(leaseEnd, TICK)));
    // A step of the flush's sweep is a tick too, so it wins a tie.
    return flushes
        .wake()
        .filter(step -> expiryTick.isEmpty() || step.atMillis() <= expiryTick.get().atMillis())
        .or(() -> expiryTick);
  }

  private boolean mayPace() {
    return options.sweepMode() == SweepMode.PACED && sweepMode().isBefore(SweepMode.PACED);
  }

  private Optional<Wake> wakeForSweep() {
    Optional<Wake> sweep = wakeForExpiry(KvStateMachine::tick, BackgroundKind.CLEANUP);
    boolean mayPace = mayPace();
    if (mayPace && records.parts().hasChanged()) {
      return Optional.of(new Wake(0, ENABLE_PACED_SWEEP)); // before a collection is deleted
    }
    if (sweepMode().isBefore(options.sweepMode())) {
      byte[] enable = mayPace ? ENABLE_PACED_SWEEP : ENABLE_BACKGROUND_EXPIRY;
      return sweep.map(due -> new Wake(Math.max(0, due.atMillis() - ENABLE_AHEAD_MILLIS), enable));
    }
    return sweep;
  }

  @Override
  protected SweepMode sweepMode() {
    return state().sweepMode();
  }

  private static byte[] encode(Tick.Builder tick) {
    return Command.newBuilder().setTick(tick).build().toByteArray();
  }

  /**
   * Returns a tick. The index makes consecutive ticks differ, because the leader pauses before it
   * proposes an identical command again.
   */
  private static byte[] tick(long afterIndex) {
    return afterIndex == 0 ? TICK : encode(Tick.newBuilder().setAfterIndex(afterIndex));
  }

  /** A group is in service once it has a slot assignment, even an empty one. */
  @Override
  public Optional<String> outOfService() {
    return stats.epoch() > 0 ? Optional.empty() : Optional.of("owns no slots");
  }

  @Override
  public Size size() {
    return new Size(stats().unflushedKeys(), stats().keyBytes());
  }

  /** Returns the statistics of unfinished two-phase commits: their locks and commit decisions. */
  @Override
  public Unfinished unfinished() {
    KvStats current = stats;
    return new Unfinished(
        current.lockedKeys(),
        current.decisions(),
        current.oldestLockMillis(),
        current.oldestOrdinaryLockMillis());
  }

  /** Returns the metrics as of the last applied entry. May be called from any thread. */
  public KvStats stats() {
    return stats;
  }

  /** Returns the busiest slot since the previous call. May be called from any thread. */
  public SlotSampler.BusiestSlot takeBusiestSlot() {
    return sampler.take();
  }

  private byte[] initialAssignment() {
    AssignSlots.Builder assign =
        AssignSlots.newBuilder()
            .setEpoch(options.initialEpoch())
            .setSettings(options.settings().toProto());
    for (SlotRange range : options.initialSlots()) {
      assign.addRanges(
          dev.flotilla.proto.kv.v1.SlotRange.newBuilder().setFrom(range.from()).setTo(range.to()));
    }
    return Command.newBuilder().setAssignSlots(assign).build().toByteArray();
  }
}
