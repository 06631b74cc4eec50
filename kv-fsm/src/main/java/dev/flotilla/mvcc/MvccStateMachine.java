package dev.flotilla.mvcc;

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
import dev.flotilla.raft.fsm.Wake;
import java.util.Optional;

/**
 * The state machine of one ordered keyspace with history, transactions, leases and events. Its
 * commands, queries and results are {@code Command}, {@code CommandResult}, {@code Query} and
 * {@code QueryResult} of mvcc.proto, as bytes.
 */
public final class MvccStateMachine extends EngineStateMachine<MvccState> {
  /** The engine frequently scans keys whose first two bytes are at least this number. */
  public static final int SCANNED_PREFIX = MvccKeys.LEASE_KEY;

  /** One array, so that an unchanged command is recognised without comparing bytes. */
  private static final byte[] TICK = encode(Tick.newBuilder());

  private final MvccSettings initialSettings;
  private final SessionTable sessions;
  private final LeaseTable leases;
  private final Compaction compaction;
  private final MvccCommandExecutor commands;
  private final MvccQueryExecutor queries;
  private volatile MvccStats stats;

  /** How many keys of expired leases the current log entry may still delete. */
  private int deletesLeft;

  /**
   * Loads the state from the engine. Closing the state machine closes the engine.
   *
   * @param initialSettings proposed by the first leader; only settings in the log are valid. Every
   *     leader proposes its {@code keepRevisions}
   */
  public MvccStateMachine(KvEngine engine, MvccSettings initialSettings) {
    super(engine, MvccState::new);
    this.initialSettings = initialSettings;
    MvccState state = state();
    VersionedStore store = new VersionedStore(state);
    KeyScan keys = new KeyScan(state);
    RangeReader ranges = new RangeReader(state, keys);
    sessions = new SessionTable(state, expiry(), state::settings);
    leases = new LeaseTable(state, expiry(), store);
    compaction = new Compaction(state);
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
  protected void begin(CommittedEntry entry) {
    state().noteTerm(entry.term(), entry.stampMillis());
    compaction.keepOnlyRecent();
    compaction.step();
    state().deferred().step();
    deletesLeft = state().settings().step();
  }

  @Override
  protected void sweep(ExpiryIndex.Due due) {
    switch (RecordKeys.area(due.recordKey())) {
      case MvccKeys.SESSION -> sessions.sweep(due);
      case MvccKeys.LEASE -> {
        if (deletesLeft > 0) {
          deletesLeft -= leases.sweep(due);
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
  protected byte[] answer(byte[] query, long groupMillis) {
    return queries.execute(query, groupMillis).toByteArray();
  }

  @Override
  protected void changed() {
    stats = currentStats();
  }

  private MvccStats currentStats() {
    MvccState state = state();
    return new MvccStats(
        state.applied(),
        state.revision(),
        state.compactRevision(),
        state.keys(),
        state.keyBytes(),
        state.clockMillis());
  }

  @Override
  public Size size() {
    return new Size(stats().keys(), stats().keyBytes());
  }

  /** Metrics as of the last apply; may be called from any thread. */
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
    // Leases count from a term's first timestamp, so it must not wait for a client's write.
    if (state.hasHistoryToRemove()
        || state.deferred().mayExist()
        || (state.awaitsTermStart() && !leases.isEmpty())) {
      return Optional.of(new Wake(0, tick(applied().index())));
    }
    return wakeForExpiry(MvccStateMachine::tick);
  }

  private static Optional<Wake> configure(Settings settings) {
    Command command =
        Command.newBuilder().setConfigure(Configure.newBuilder().setSettings(settings)).build();
    return Optional.of(new Wake(0, command.toByteArray()));
  }

  private static byte[] encode(Tick.Builder tick) {
    return Command.newBuilder().setTick(tick).build().toByteArray();
  }

  private static byte[] tick(long afterIndex) {
    return afterIndex == 0 ? TICK : encode(Tick.newBuilder().setAfterIndex(afterIndex));
  }
}
