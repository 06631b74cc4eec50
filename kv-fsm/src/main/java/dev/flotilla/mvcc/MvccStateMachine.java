package dev.flotilla.mvcc;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.EngineStateMachine;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Configure;
import dev.flotilla.proto.mvcc.v1.Settings;
import dev.flotilla.proto.mvcc.v1.Tick;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.Wake;
import java.util.Optional;

/**
 * The Raft state machine of an etcd-style MVCC store: ordered keys with history, transactions,
 * leases and events. Commands, queries and their results are the serialized {@code Command}, {@code
 * CommandResult}, {@code Query} and {@code QueryResult} messages of mvcc.proto. The leader drives
 * expiry and compaction by proposing the commands that {@link #wake} returns.
 */
public final class MvccStateMachine extends EngineStateMachine<MvccState> {

  /** The lowest area for which the storage engine must provide fast range scans. */
  public static final int SCANNED_PREFIX = MvccKeys.LEASE_KEY;

  /** The command that advances the replicated clock. The array is shared and must not change. */
  private static final byte[] TICK = encode(Tick.newBuilder());

  private static final byte[] ENABLE_PACING =
      Command.newBuilder()
          .setTick(Tick.getDefaultInstance())
          .setLevel(MvccCommandExecutor.PACING_LEVEL)
          .build()
          .toByteArray();

  // The limits of a step of paced cleanup.
  private static final int PACED_RECORDS = 128;
  private static final int PACED_BYTES = 256 << 10;
  private static final int PACED_LEASE_KEYS = 32;

  /** Leases that are this late end in full batches, so that clients cannot outpace their expiry. */
  private static final long OVERDUE_LEASE_MILLIS = 10_000;

  private final MvccSettings initialSettings;
  private final boolean proposesPacing;
  private final SessionTable sessions;
  private final LeaseTable leases;
  private final Compaction compaction;
  private final MvccCommandExecutor commands;
  private final MvccQueryExecutor queries;
  private volatile MvccStats stats;

  /** How many keys of expired leases the current log entry has deleted. */
  private int expiredKeys;

  private long changesBeforeEntry;

  /** Loads a store that never proposes to pace its cleanup, but follows a log that does. */
  public MvccStateMachine(KvEngine engine, MvccSettings initialSettings) {
    this(engine, initialSettings, /* proposesPacing= */ false);
  }

  /**
   * Loads the state from the engine. Closing the state machine closes the engine.
   *
   * @param initialSettings the settings that the first leader proposes. Settings take effect only
   *     through the log. Later leaders propose only their {@code keepRevisions}
   * @param proposesPacing whether a leader turns paced cleanup on
   */
  public MvccStateMachine(KvEngine engine, MvccSettings initialSettings, boolean proposesPacing) {
    super(engine, MvccState::new);
    this.proposesPacing = proposesPacing;
    this.initialSettings = initialSettings;
    MvccState state = state();
    VersionedStore store = new VersionedStore(state);
    KeyScan keys = new KeyScan(state);
    RangeReader ranges = new RangeReader(state, keys);
    sessions = new SessionTable(state, expiry(), state::settings);
    leases = new LeaseTable(state, expiry(), store);
    compaction = new Compaction(state, this::prefetchRecords);
    Transactions transactions = new Transactions(state, store, leases, keys, ranges);
    commands =
        new MvccCommandExecutor(
            state, sessions, transactions, leases, compaction, this::reclaimSpace);
    queries =
        new MvccQueryExecutor(
            state, ranges, transactions, new EventReader(state, store), leases, engine);
    stats = currentStats();
  }

  @Override
  protected void beginEntry(CommittedEntry entry) {
    state().recordTermStart(entry.term(), entry.stampMillis());
    compaction.autoCompact();
    int batchSize = state().settings().cleanupBatchSize();
    if (!state().isPaced()) {
      compaction.removeNextBatch(batchSize, Long.MAX_VALUE);
      state().deferredDeletes().moveNextBatch(batchSize, DeferredDeletes.MAX_BATCH_BYTES);
    } else if (!entry.fromClients()) {
      int records = Math.min(batchSize, PACED_RECORDS);
      compaction.removeNextBatch(records, PACED_BYTES);
      state().deferredDeletes().moveNextBatch(records, PACED_BYTES);
    }
    expiredKeys = 0;
    changesBeforeEntry = state().totalChanges();
  }

  /** Keeps writers from outpacing the ticks: each then removes twice the events that it adds. */
  @Override
  protected void endEntry() {
    long added = state().totalChanges() - changesBeforeEntry;
    if (added > 0 && state().isRemovalOverdue()) {
      int events = (int) Math.min(2 * added, state().settings().cleanupBatchSize());
      compaction.removeNextBatch(events, Long.MAX_VALUE);
    }
  }

  /** Clients' entries end leases too, because other clients may be waiting for a lease's lock. */
  private int maxExpiredKeys(ExpiryIndex.DueEntry lease) {
    int batchSize = state().settings().cleanupBatchSize();
    boolean isOverdue = clockMillis() - lease.atMillis() >= OVERDUE_LEASE_MILLIS;
    return state().isPaced() && !isOverdue ? Math.min(batchSize, PACED_LEASE_KEYS) : batchSize;
  }

  /** Handles a lease, or a client session for deduplicating retries, whose expiry time has come. */
  @Override
  protected void sweep(ExpiryIndex.DueEntry due) {
    switch (RecordKeys.area(due.recordKey())) {
      case MvccKeys.SESSION -> sessions.sweep(due);
      case MvccKeys.LEASE -> {
        if (expiredKeys < maxExpiredKeys(due)) {
          expiredKeys += leases.sweep(due);
        }
      }
      default -> throw new IllegalStateException("the expiry index names an unknown record");
    }
  }

  @Override
  public boolean freesSpace(byte[] command) {
    return MvccCommandExecutor.freesSpace(command);
  }

  @Override
  protected byte[] execute(byte[] command, boolean fromClient) {
    return commands.execute(command, fromClient);
  }

  @Override
  protected byte[] executeQuery(byte[] query, QueryTime time) {
    // Only entries end leases, so a query needs its time just for their remaining seconds.
    return queries.execute(query, time.nowMillis()).toByteArray();
  }

  @Override
  protected void onStateChanged() {
    stats = currentStats();
  }

  private MvccStats currentStats() {
    MvccState state = state();
    return new MvccStats(
        state.applied(),
        state.revision(),
        state.compactRevision(),
        state.keys(),
        state.keyAndValueBytes(),
        state.clockMillis());
  }

  @Override
  public Size size() {
    return new Size(stats().keys(), stats().keyBytes());
  }

  /** Returns the metrics as of the last applied entry. May be called from any thread. */
  public MvccStats stats() {
    return stats;
  }

  /** Recomputes hashes and counts from all records. Slow. */
  public MvccAudit audit() {
    checkUsable();
    return MvccAudit.of(engine(), state());
  }

  @Override
  public Optional<Wake> wake() {
    checkUsable();
    MvccState state = state();
    if (!state.isConfigured()) {
      return configure(initialSettings.toProto());
    }
    if (state.settings().keepRevisions() != initialSettings.keepRevisions()) {
      return configure(
          state.settings().toProto().toBuilder()
              .setKeepRevisions(initialSettings.keepRevisions())
              .build());
    }
    if (!state.isPaced() && proposesPacing) {
      return Optional.of(new Wake(0, ENABLE_PACING));
    }
    // Time without a leader must not count against leases, so their TTLs restart at a term's first
    // entry with a timestamp. The new leader's no-op has none, so a tick supplies that entry.
    if (state.hasHistoryToRemove()
        || state.deferredDeletes().mayExist()
        || (state.awaitsTermStart() && !leases.isEmpty())) {
      return Optional.of(new Wake(0, tick(applied().index()), BackgroundKind.HISTORY));
    }
    // Every entry ends the leases that are due, so pacing delays only those that expire en masse.
    return wakeForExpiry(MvccStateMachine::tick, BackgroundKind.HISTORY);
  }

  private static Optional<Wake> configure(Settings settings) {
    Command command =
        Command.newBuilder().setConfigure(Configure.newBuilder().setSettings(settings)).build();
    return Optional.of(new Wake(0, command.toByteArray()));
  }

  private static byte[] encode(Tick.Builder tick) {
    return Command.newBuilder().setTick(tick).build().toByteArray();
  }

  /**
   * Returns a tick. The index makes consecutive ticks differ, because the leader waits a second
   * before it proposes an identical maintenance command again.
   */
  private static byte[] tick(long afterIndex) {
    return afterIndex == 0 ? TICK : encode(Tick.newBuilder().setAfterIndex(afterIndex));
  }
}
