package dev.flotilla.kv.state;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.LargeCommandTurns;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * The base class of Raft state machines that keep their state in a storage engine. Subclasses
 * execute commands and queries, and sweep (remove) expired records. Time comes from a replicated
 * clock: the highest timestamp that a leader has put on an applied entry. The leader drives expiry
 * by proposing ticks, which are commands that only advance that clock.
 *
 * <p>Replicas group log entries into different apply batches, so no effect may depend on batch
 * boundaries. Periodic work such as the sweep therefore runs once per entry.
 */
public abstract class EngineStateMachine<S extends ReplicatedState> implements StateMachine {
  /** The most records that a client's entry removes beyond as many as it has added. */
  private static final int MAX_EXTRA_SWEEP = 256;

  /** The minimum interval between expiry ticks in an idle group. Expired records await a tick. */
  private static final long MIN_TICK_INTERVAL_MILLIS = 100;

  /** A result up to this size is always kept, because it takes less than its request did. */
  private static final int SMALL_RESULT_BYTES = 256;

  private static final int LARGE_COMMAND_BYTES = 256 << 10;

  private final KvEngine engine;
  private final S state;
  private final ExpiryIndex expiry;

  /** The last log position known to be flushed. A restart resumes at or after this position. */
  private volatile AppliedPosition durable;

  private boolean failed;

  private boolean reclaimRequested;
  private long resultBytesLeft;
  private boolean areResultsWanted;

  /** Loads the state from the engine. Closing the state machine closes the engine. */
  protected EngineStateMachine(KvEngine engine, Function<KvEngine, S> load) {
    this.engine = engine;
    try {
      state = load.apply(engine);
      expiry = new ExpiryIndex(state);
    } catch (RuntimeException e) {
      // No other object closes the engine, and its directory must be unlocked for the next attempt.
      engine.close();
      throw e;
    }
    durable = state.applied();
  }

  protected final KvEngine engine() {
    return engine;
  }

  protected final S state() {
    return state;
  }

  protected final ExpiryIndex expiry() {
    return expiry;
  }

  /** Called after the entry's timestamp has advanced the clock, before the sweep. */
  protected void beginEntry(CommittedEntry entry) {}

  /** Called after the entry's commands. */
  protected void endEntry() {}

  /** Returns how many records the entry has added that only the sweep may remove in the end. */
  protected int newParts() {
    return 0;
  }

  /** Returns the size of earlier commands' keys that a small command may have to work off. */
  protected long pendingBytes() {
    return 0;
  }

  /** Returns the mode, which must depend only on the replicated state. */
  protected SweepMode sweepMode() {
    return SweepMode.IN_EVERY_ENTRY;
  }

  /** Returns the latest expiry that the sweep may handle, which only replicated state may set. */
  protected long maxSweptMillis() {
    return Long.MAX_VALUE;
  }

  /** Handles a record whose entry in the expiry index is due. */
  protected abstract void sweep(ExpiryIndex.DueEntry due);

  /**
   * Executes a command. Never throws for client input, because that stops the replica. Throws for a
   * node's command that this version does not know, because skipping it would cause divergence.
   */
  protected abstract byte[] execute(byte[] command, boolean fromClient);

  /**
   * Answers a query. Its time may be later than the replicated clock, which advances only with
   * entries, but is never earlier.
   */
  protected abstract byte[] executeQuery(byte[] query, QueryTime time);

  /** Requests that the engine reclaim disk space once the current apply batch is committed. */
  protected final void reclaimSpace() {
    reclaimRequested = true;
  }

  /** Returns false if {@link #execute} may return {@link #DROPPED_RESULT}, as on a follower. */
  protected final boolean areResultsWanted() {
    return areResultsWanted;
  }

  /** Releases what the subclass holds besides the engine. */
  protected void onClosed() {}

  /** Called when the committed state has changed. */
  protected abstract void onStateChanged();

  @Override
  public final AppliedPosition applied() {
    return state.applied();
  }

  @Override
  public final List<List<byte[]>> apply(List<CommittedEntry> entries) {
    return apply(entries, Long.MAX_VALUE);
  }

  @Override
  public final List<List<byte[]>> apply(List<CommittedEntry> entries, long maxResultBytes) {
    if (!hasLargeCommand(entries) && pendingBytes() <= LARGE_COMMAND_BYTES) {
      return applyAll(entries, maxResultBytes);
    }
    return LargeCommandTurns.inTurn(() -> applyAll(entries, maxResultBytes));
  }

  private static boolean hasLargeCommand(List<CommittedEntry> entries) {
    for (CommittedEntry entry : entries) {
      for (byte[] command : entry.commands()) {
        if (command.length > LARGE_COMMAND_BYTES) {
          return true;
        }
      }
    }
    return false;
  }

  private List<List<byte[]>> applyAll(List<CommittedEntry> entries, long maxResultBytes) {
    checkUsable();
    if (entries.isEmpty()) {
      return List.of();
    }
    // Assume failure until the batch is complete. An exception may leave half of the batch's
    // changes in memory, and checkUsable() must then reject all later calls.
    failed = true;
    List<List<byte[]>> results = new ArrayList<>(entries.size());
    resultBytesLeft = maxResultBytes;
    areResultsWanted = maxResultBytes > 0;
    try {
      AppliedPosition position = state.applied();
      for (CommittedEntry entry : entries) {
        if (entry.index() != position.index() + 1 || entry.term() < position.term()) {
          throw new IllegalArgumentException(
              "entry " + entry.index() + "/" + entry.term() + " does not follow " + position);
        }
        results.add(applyEntry(entry));
        position = new AppliedPosition(entry.index(), entry.term());
      }
      state.commit(position);
    } catch (NoSpaceException e) {
      // The batch's writes are only staged, so drop them. The node applies these entries again.
      state.discardStaged();
      expiry.load();
      failed = false;
      throw e;
    }
    onStateChanged();
    if (reclaimRequested) {
      reclaimRequested = false;
      engine.reclaimSpace();
    }
    failed = false;
    return results;
  }

  private List<byte[]> applyEntry(CommittedEntry entry) {
    state.advanceClock(entry.stampMillis());
    beginEntry(entry);
    SweepMode mode = sweepMode();
    sweepUpTo(entry.fromClients() ? mode.clientRecords : mode.tickRecords);
    long additionsBefore = expiry.additions();
    List<byte[]> results = new ArrayList<>(entry.commands().size());
    for (byte[] command : entry.commands()) {
      results.add(keepIfRoom(execute(command, entry.fromClients())));
    }
    endEntry();
    int added = (int) (expiry.additions() - additionsBefore) + newParts();
    if (mode != SweepMode.IN_EVERY_ENTRY && entry.fromClients()) {
      // Removing more than the entry has added keeps writers from outpacing the sweep.
      sweepUpTo(added + Math.min(added, MAX_EXTRA_SWEEP));
    }
    return results;
  }

  private byte[] keepIfRoom(byte[] result) {
    if (result.length <= SMALL_RESULT_BYTES) {
      return result;
    }
    if (result.length > resultBytesLeft) {
      return DROPPED_RESULT;
    }
    resultBytesLeft -= result.length;
    return result;
  }

  private void sweepUpTo(int records) {
    if (records > 0) {
      expiry.forEachDue(Math.min(state.clockMillis(), maxSweptMillis()), records, this::sweepAll);
    }
  }

  private void sweepAll(List<ExpiryIndex.DueEntry> due) {
    if (due.size() > 1) {
      prefetchRecords(() -> due.stream().map(ExpiryIndex.DueEntry::recordKey).toList());
    }
    due.forEach(this::sweep);
  }

  /** Starts loading records that will be read soon; see {@link KvEngine#prefetch}. */
  protected void prefetchRecords(Supplier<List<byte[]>> keys) {
    var _ = engine.prefetch(keys);
  }

  @Override
  public final boolean readsAreSlow() {
    return engine.readsAreSlow();
  }

  @Override
  public final boolean hasDeferredWrite() {
    return engine.hasDeferredWrite();
  }

  @Override
  public final void finishDeferredWrite() {
    checkUsable();
    engine.finishDeferredWrite();
  }

  @Override
  public final byte[] query(byte[] query, long groupMillis) {
    return query(query, QueryTime.at(groupMillis));
  }

  @Override
  public final byte[] query(byte[] query, QueryTime time) {
    checkUsable();
    return executeQuery(query, time.notBefore(state.clockMillis()));
  }

  @Override
  public final AppliedPosition flush() {
    checkUsable();
    engine.flush();
    durable = state.applied();
    return durable;
  }

  @Override
  public final AppliedPosition flushAsync() {
    checkUsable();
    AppliedPosition position = state.applied();
    engine.flushAsync(() -> durable = position);
    return durable;
  }

  @Override
  public final AppliedPosition checkpoint(String directory) {
    checkUsable();
    engine.checkpoint(directory);
    return state.applied();
  }

  @Override
  public final PendingCheckpoint startCheckpoint(String directory) {
    checkUsable();
    return new PendingCheckpoint(state.applied(), engine.startCheckpoint(directory));
  }

  @Override
  public final void install(String directory) {
    checkUsable();
    failed = true;
    try {
      engine.install(directory);
    } catch (NoSpaceException e) {
      failed = false;
      throw e;
    }
    state.load();
    expiry.load();
    onStateChanged();
    durable = state.applied();
    failed = false;
  }

  /** Returns the storage engine's statistics. May be called from any thread. */
  public final KvEngine.Usage engineUsage() {
    return engine.usage();
  }

  @Override
  public final long recentStallMillis() {
    return engine.usage().stalls().recentNanos() / 1_000_000;
  }

  @Override
  public final long clockMillis() {
    return state.clockMillis();
  }

  @Override
  public final long stateHash() {
    return state.stateHash();
  }

  /**
   * Returns the tick that the leader should propose for the earliest expiry, and when to propose
   * it.
   *
   * @param tick builds the command from the applied index, or from 0 for a future expiry. The
   *     leader pauses before it proposes an identical command again. Including the index makes
   *     consecutive ticks differ, so that a backlog of expired records is swept without pauses
   * @param backlog the kind of the ticks after the first, which is punctual
   */
  protected final Optional<Wake> wakeForExpiry(LongFunction<byte[]> tick, BackgroundKind backlog) {
    OptionalLong earliestMillis = expiry.earliestMillis();
    if (earliestMillis.isEmpty() || earliestMillis.getAsLong() > maxSweptMillis()) {
      return Optional.empty();
    }
    long atMillis = earliestMillis.getAsLong();
    if (atMillis <= state.clockMillis()) {
      // The last sweep reached its limit and left expired records.
      return Optional.of(new Wake(0, tick.apply(state.applied().index()), backlog));
    }
    long rounded =
        (atMillis + MIN_TICK_INTERVAL_MILLIS - 1)
            / MIN_TICK_INTERVAL_MILLIS
            * MIN_TICK_INTERVAL_MILLIS;
    return Optional.of(new Wake(rounded, tick.apply(0)));
  }

  @Override
  public final void close() {
    onClosed();
    try {
      state.stagedWrites().discard(); // a failed batch may have left scratch stores open
    } finally {
      engine.close();
    }
  }

  /** Throws if an earlier apply or install failed and left the state inconsistent (H30). */
  protected final void checkUsable() {
    if (failed) {
      throw new IllegalStateException("the state machine failed at " + state.applied());
    }
  }
}
