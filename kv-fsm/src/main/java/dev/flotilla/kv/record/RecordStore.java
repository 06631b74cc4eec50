package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.Attempt;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads, replaces and expires the records of every {@link RecordKind} in a group's slots, and keeps
 * the counters and indexes consistent with them.
 */
public final class RecordStore {
  /** A listener for every change that can affect the result of reading a user key. */
  public interface KeyChanges {
    /**
     * Called when a key changes or is locked for a write, with the revision of the change or of the
     * pending write, or 0 if the key was removed.
     */
    void changed(ByteString key, long changeRevision);
  }

  /** A listener that is called before a part is replaced. Null stands for an absent part. */
  public interface PartListener {
    void beforeReplace(byte[] key, @Nullable PartRecord before, @Nullable PartRecord after);
  }

  private static final byte[] EMPTY = new byte[0];

  private final ReplicatedState state;
  private final ExpiryIndex expiry;
  private final SessionTable sessions;
  private final LockTable locks;
  private final PartStore parts;
  private final RecordSummaries summaries;
  private final KeyListener keyListener;
  private final PartListener partListener;
  private final Function<byte[], byte @Nullable []> readRecord;
  private final BiConsumer<byte[], DataRecord> onExpired;
  private final BiConsumer<byte[], DataRecord> onFlushed;
  private final KeyChanges changes;
  private final IntConsumer beforeKeyChange;

  /**
   * Creates a store.
   *
   * @param summaries the index that holds the metadata of large records
   * @param keyListener receives the old and new record before a user key is replaced
   * @param onExpired receives the record of each user key that expires
   * @param onFlushed receives the record of each flushed key when it is removed
   * @param changes receives the names of changed keys, and also of keys that are only locked for a
   *     write
   * @param beforeKeyChange receives the slot of a user key that is about to be replaced
   */
  public RecordStore(
      ReplicatedState state,
      ExpiryIndex expiry,
      SessionTable sessions,
      LockTable locks,
      RecordSummaries summaries,
      KeyListener keyListener,
      PartListener partListener,
      BiConsumer<byte[], DataRecord> onExpired,
      BiConsumer<byte[], DataRecord> onFlushed,
      KeyChanges changes,
      IntConsumer beforeKeyChange) {
    this.beforeKeyChange = beforeKeyChange;
    this.changes = changes;
    this.state = state;
    this.expiry = expiry;
    this.sessions = sessions;
    this.locks = locks;
    this.summaries = summaries;
    this.keyListener = keyListener;
    this.partListener = partListener;
    this.readRecord = state::get;
    this.onExpired = onExpired;
    this.onFlushed = onFlushed;
    parts = new PartStore(state, this);
    locks.ranges().readRecordsFrom(this::data);
  }

  /**
   * Returns a user key's record, even if it has expired, or null if there is none or a flush has
   * deleted it. A large value is loaded lazily.
   */
  public @Nullable DataRecord data(byte[] key) {
    DataRecord record = stored(key);
    return record == null || flushes().isFlushed(key, record) ? null : record;
  }

  /** Like {@link #data}, but also returns a flushed record, which no client may see. */
  public @Nullable DataRecord stored(byte[] key) {
    DataRecord summary = summaries.find(key);
    if (summary != null) {
      return summary;
    }
    byte[] bytes = state.get(key);
    return bytes == null ? null : DataRecord.parse(key, bytes, readRecord);
  }

  /** Hints that {@link #data} will be called for each of these keys. */
  public void preload(List<byte[]> keys) {
    state.stagedWrites().preload(keys);
  }

  /** Returns an attempt's locks and pending writes in a slot, or null if there are none. */
  public @Nullable LockRecord lockRecord(byte[] key) {
    return locks.find(key) != null
        ? LockRecord.parse(Objects.requireNonNull(state.get(key)))
        : null;
  }

  /** Stores the locks of an attempt that has no such record yet. */
  public void putPrepared(Attempt attempt, PreparedRecord record) {
    byte[] key = KeyCodec.prepared(attempt);
    locks.addPrepared(key, record);
    for (LockRecord inSlot : record.bySlot().values()) {
      RecordKind.LOCKS.reportChangedKeys(key, inSlot, changes);
    }
    state.replaceShortLived(key, null, record.encode());
  }

  /** Deletes an attempt's {@link PreparedRecord}, if it has one, and returns its locks by slot. */
  public Map<Integer, LockRecord> takePrepared(Attempt attempt) {
    byte[] key = KeyCodec.prepared(attempt);
    if (!locks.removePrepared(key)) {
      return new LinkedHashMap<>();
    }
    byte[] stored = Objects.requireNonNull(state.get(key));
    state.replaceShortLived(key, RecordHash.of(stored), null);
    return PreparedRecord.parse(stored).bySlot();
  }

  public FenceRecord fence(int slot) {
    byte[] bytes = state.get(KeyCodec.fence(slot));
    return bytes == null ? FenceRecord.NONE : FenceRecord.parse(bytes);
  }

  public void setFence(int slot, FenceRecord fence) {
    byte[] key = KeyCodec.fence(slot);
    byte[] before = state.get(key);
    replace(key, before == null ? null : FenceRecord.parse(before), fence);
  }

  /** Stores the slot's tombstone, or deletes it if it has no database left. */
  public void setTombstone(int slot, Tombstone after) {
    Tombstone before = flushes().storedTombstone(slot);
    replace(
        KeyCodec.tombstone(slot),
        before.databases() == 0 ? null : before,
        after.databases() == 0 ? null : after);
  }

  /** Removes the key's record if a flush has deleted it, and returns whether it did. */
  boolean removeIfFlushed(byte[] key) {
    DataRecord record = flushes().mayBeFlushed(key) ? stored(key) : null;
    if (record == null || !flushes().isFlushed(key, record)) {
      return false;
    }
    removeFlushed(key, record);
    return true;
  }

  /** Removes a record that a flush has deleted, and reports the deletion to watches. */
  public void removeFlushed(byte[] key, DataRecord record) {
    replaceKey(key, record, null);
    onFlushed.accept(key, record);
  }

  /**
   * Replaces the record of a user's key, and drops the parts that it no longer has.
   *
   * @param before the result of {@link #data}
   */
  public void replaceKey(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    if (before == null) {
      var _ = removeIfFlushed(key);
    }
    // Removing an expired or flushed record changes nothing that a client sees, so the mark stays.
    if (after != null) {
      marks().onCreated(this, key);
    }
    replace(key, before, after);
    DataRecord.PartsId old = before == null ? null : before.parts();
    if (old != null && (after == null || !old.equals(after.parts()))) {
      parts.drop(KeyCodec.slotOf(key), old);
    }
  }

  /**
   * Replaces a record without creating an event for clients' watches, and returns the change of the
   * state digest. Null stands for an absent record.
   */
  public long replace(byte[] key, @Nullable RecordValue before, @Nullable RecordValue after) {
    RecordKind kind = RecordKind.of(key);
    if (kind == RecordKind.DATA) {
      beforeKeyChange.accept(KeyCodec.slotOf(key));
      keyListener.beforeReplace(key, (DataRecord) before, (DataRecord) after);
    } else if (kind == RecordKind.PART) {
      partListener.beforeReplace(key, (PartRecord) before, (PartRecord) after);
    }
    if (before != null) {
      state.adjustCounts(-kind.countedKeys(), -kind.countedBytes(key, before));
      if (before.expiresAtMillis() != 0) {
        expiry.remove(before.expiresAtMillis(), key);
      }
    }
    if (after != null) {
      state.adjustCounts(kind.countedKeys(), kind.countedBytes(key, after));
      if (after.expiresAtMillis() != 0) {
        expiry.add(after.expiresAtMillis(), key);
      }
    }
    // Most records keep their index entry for as long as they exist. An intent has one only if its
    // write creates the key, so an update may add or remove the entry.
    if (before == null || after == null || kind == RecordKind.INTENT) {
      reindex(
          kind,
          before == null ? null : kind.indexKey(key, before),
          after == null ? null : kind.indexKey(key, after));
    }
    kind.updateLockTable(key, before, after, locks);
    summaries.replace(key, before, after);
    kind.reportChangedKeys(key, after, changes);
    // The old record's hash suffices to update the digest.
    RecordHash hash = before == null ? null : before.hash();
    byte[] bytes = after == null ? null : after.bytes();
    return kind.isShortLived()
        ? state.replaceShortLived(key, hash, bytes)
        : state.replaceHashed(key, hash, bytes);
  }

  private void reindex(RecordKind kind, byte @Nullable [] before, byte @Nullable [] after) {
    if (before == null && after != null) {
      // With this hint, the engine keeps the entry in memory, where it is usually deleted.
      if (kind.isShortLived()) {
        state.stagedWrites().putShortLived(after, EMPTY);
      } else {
        state.stagedWrites().putNew(after, EMPTY);
      }
    } else if (before != null && after == null) {
      state.stagedWrites().delete(before);
    }
  }

  /** Stores an attempt's intent header in a slot, or deletes it if {@code header} is null. */
  public void setHeader(int slot, Attempt attempt, @Nullable IntentHeader header) {
    IntentHeader before = intents().header(slot, attempt);
    if (!Objects.equals(before, header)) {
      replace(KeyCodec.intentHeader(slot, attempt), before, header);
    }
  }

  /** Handles a record whose entry in the expiry index is due. */
  public void expire(ExpiryIndex.DueEntry due) {
    RecordKind.of(due.recordKey()).expire(due, this);
  }

  public LockTable locks() {
    return locks;
  }

  public FlushTable flushes() {
    return locks.flushes();
  }

  public RangeLockTable ranges() {
    return locks.ranges();
  }

  public MarkTable marks() {
    return locks.marks();
  }

  public IntentTable intents() {
    return locks.intents();
  }

  public PartStore parts() {
    return parts;
  }

  public ExpiryIndex expiry() {
    return expiry;
  }

  public SessionTable sessions() {
    return sessions;
  }

  void reportExpired(byte[] key, DataRecord record) {
    onExpired.accept(key, record);
  }
}
