package dev.flotilla.kv.move;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import java.util.BitSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A replicated state whose slots can be migrated to another group by a <i>move</i>. This class
 * tracks the progress of moves, and the subclass tracks slot ownership.
 */
public abstract class MovableState extends ReplicatedState {
  @SuppressWarnings("this-escape") // The constructor only stores the reference.
  private final DeferredExpiry deferredExpiry = new DeferredExpiry(this);

  private MoveStates slotMigrations = MoveStates.NONE;

  /** Produces the records of an outgoing move, or is null if no export is running. */
  private @Nullable Exporter exporter;

  protected MovableState(KvEngine engine) {
    super(engine);
  }

  /** Returns the version of the slot assignment, or 0 before the first assignment. */
  protected abstract long slotTableEpoch();

  /** A move's source owns a slot until {@link #releaseSlots}, even after it stops serving it. */
  protected abstract boolean owns(int slot);

  /** Returns the owned slots with one bit per slot, in the format of {@link BitSet#toByteArray}. */
  protected abstract byte[] ownedBitmap();

  /** Takes ownership of an incoming move's slots, and sends watchers the {@code arrival} event. */
  protected abstract void acquireSlots(BitSet slots, MovedIn arrival);

  /** Gives up ownership of the slots of an outgoing move, which created {@code moveEpoch}. */
  protected abstract void releaseSlots(BitSet slots, long moveEpoch);

  /** Returns the index of the log entry that is being applied. */
  protected abstract long entryIndex();

  /** Called when a move has replaced a {@linkplain RecordKind#isCached cached} kind of record. */
  protected abstract void invalidateCaches(int slot);

  /**
   * Stores the slot's {@linkplain dev.flotilla.kv.record.PendingTombstones pending tombstone}, if
   * it has one. That must happen before the slot changes or leaves the group.
   */
  protected abstract void storePendingTombstone(int slot);

  /**
   * Replaces each {@link dev.flotilla.kv.record.PreparedRecord} that has a lock in one of the slots
   * with records in its slots. That must happen before a slot leaves the group.
   */
  protected abstract void splitPrepared(IntPredicate slots);

  /** Called when a move has replaced a tombstone, which changes which stored keys count. */
  protected abstract void invalidateKeyCounts();

  /**
   * Called when client access to moving slots is blocked or unblocked. Access is blocked while the
   * group waits for the move to be committed or aborted.
   */
  protected abstract void servedSlotsChanged();

  @Override
  public void load() {
    super.load();
    byte[] moves = get(KeyCodec.MOVE_STATES);
    slotMigrations = moves == null ? MoveStates.NONE : MoveStates.decode(moves);
    exporter = null; // An existing exporter would have missed the changes in the loaded state.
    deferredExpiry.load();
  }

  /** Reports a changed record, and the change of the state's digest, to the running export. */
  @Override
  protected final void onReplaced(byte[] key, byte @Nullable [] after, long digestChange) {
    if (exporter != null) {
      exporter.onReplaced(new SlotRecord(key, after), digestChange);
    }
  }

  public final MoveStates slotMigrations() {
    return slotMigrations;
  }

  /** Updates the progress of moves, and adds it to the staged writes. */
  public final void setSlotMigrations(MoveStates changed) {
    if (changed.outgoing().awaitsCommitOrAbort() != slotMigrations.outgoing().awaitsCommitOrAbort()
        || changed.incoming().awaitsCommitOrAbort()
            != slotMigrations.incoming().awaitsCommitOrAbort()) {
      servedSlotsChanged();
    }
    slotMigrations = changed;
    stagedWrites().put(KeyCodec.MOVE_STATES, changed.encode());
  }

  /** Returns the expired keys whose removal is postponed until their slot's move ends. */
  public final DeferredExpiry deferredExpiry() {
    return deferredExpiry;
  }

  final boolean ownsAll(BitSet slots) {
    return slots.stream().allMatch(this::owns);
  }

  final @Nullable Exporter exporter() {
    return exporter;
  }

  final void setExporter(@Nullable Exporter running) {
    exporter = running;
  }
}
