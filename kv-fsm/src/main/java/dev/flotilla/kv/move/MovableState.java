package dev.flotilla.kv.move;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.MovedIn;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** A state whose slots can move. It keeps the moves, and a subclass keeps who owns the slots. */
public abstract class MovableState extends ReplicatedState {
  @SuppressWarnings("this-escape") // it only keeps the reference
  private final DeferredExpiry deferred = new DeferredExpiry(this);

  private Transfers transfers = Transfers.NONE;
  private @Nullable Exporter exporter;

  protected MovableState(KvEngine engine) {
    super(engine);
  }

  /** Of the slot table; 0 before the first assignment. */
  protected abstract long epoch();

  /** A frozen slot is owned until it is released. */
  protected abstract boolean owns(int slot);

  /** One bit per slot, as in {@link BitSet#toByteArray}. */
  protected abstract byte[] ownedBitmap();

  /** Begins to own the slots of an incoming move, and tells watchers. */
  protected abstract void acquire(BitSet slots, MovedIn arrival);

  /** Stops owning the slots of an outgoing move. */
  protected abstract void release(BitSet slots, long moveEpoch);

  /** The log index of the entry that is being applied. */
  protected abstract long entryIndex();

  /** How many requests of clients this replica has seen. */
  protected abstract long requests();

  /** Called when a move has replaced a record that {@linkplain RecordKind#isCached is cached}. */
  protected abstract void forgetCached(int slot);

  /** Called when a move pauses slots, or ends their pause. */
  protected abstract void servedSlotsChanged();

  @Override
  public void load() {
    super.load();
    byte[] moves = get(KeyCodec.TRANSFERS);
    transfers = moves == null ? Transfers.NONE : Transfers.decode(moves);
    exporter = null; // it has not seen how the records changed
    deferred.load();
  }

  @Override
  protected final void replaced(byte[] key, byte @Nullable [] after, long digestChange) {
    if (exporter != null) {
      exporter.replaced(new SlotRecord(key, after), digestChange);
    }
  }

  public final Transfers transfers() {
    return transfers;
  }

  public final void setTransfers(Transfers changed) {
    if (changed.outgoing().awaitsDecision() != transfers.outgoing().awaitsDecision()
        || changed.incoming().awaitsDecision() != transfers.incoming().awaitsDecision()) {
      servedSlotsChanged();
    }
    transfers = changed;
    staged().put(KeyCodec.TRANSFERS, changed.encode());
  }

  public final DeferredExpiry deferred() {
    return deferred;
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
