package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.Attempt;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Replaces and expires records of any kind, and keeps the counts and indexes in step with them. */
public final class RecordStore {
  /** Hears of all that can change what a read of a user's key returns. */
  public interface KeyChanges {
    /**
     * @param changeRevision that the key has or, under a lock, will have; 0 = it is gone
     */
    void changed(ByteString key, long changeRevision);
  }

  private static final byte[] EMPTY = new byte[0];

  private final ReplicatedState state;
  private final ExpiryIndex expiry;
  private final SessionTable sessions;
  private final LockTable locks;
  private final PartStore parts;
  private final Summaries summaries;
  private final KeyListener keys;
  private final BiConsumer<byte[], DataRecord> onExpired;
  private final KeyChanges changes;

  /**
   * @param onExpired gets the record of each user's key that expires
   */
  public RecordStore(
      ReplicatedState state,
      ExpiryIndex expiry,
      SessionTable sessions,
      LockTable locks,
      Summaries summaries,
      KeyListener keys,
      BiConsumer<byte[], DataRecord> onExpired,
      KeyChanges changes) {
    this.changes = changes;
    this.state = state;
    this.expiry = expiry;
    this.sessions = sessions;
    this.locks = locks;
    this.summaries = summaries;
    this.keys = keys;
    this.onExpired = onExpired;
    parts = new PartStore(state, this);
  }

  /** The record of a user's key, even if it has expired. A large value is read on demand. */
  public @Nullable DataRecord data(byte[] key) {
    DataRecord summary = summaries.find(key);
    if (summary != null) {
      return summary;
    }
    byte[] bytes = state.get(key);
    return bytes == null ? null : DataRecord.parse(bytes);
  }

  /** An attempt's locks in a slot, with their writes; null if it has none. */
  public @Nullable LockRecord lockRecord(byte[] key) {
    return locks.locks().containsKey(key)
        ? LockRecord.parse(Objects.requireNonNull(state.get(key)))
        : null;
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

  /** Replaces the record of a user's key, and drops the parts that it no longer has. */
  public void replaceKey(byte[] key, @Nullable DataRecord before, @Nullable DataRecord after) {
    replace(key, before, after);
    DataRecord.PartsId old = before == null ? null : before.parts();
    if (old != null && (after == null || !old.equals(after.parts()))) {
      parts.drop(KeyCodec.slotOf(key), old);
    }
  }

  /**
   * Replaces a record, without an event.
   *
   * @param before the current value, null when absent
   * @param after null to delete
   * @return the change of the digest
   */
  public long replace(byte[] key, @Nullable RecordValue before, @Nullable RecordValue after) {
    RecordKind kind = RecordKind.of(key);
    if (kind == RecordKind.DATA) {
      keys.replacing(key, (DataRecord) before, (DataRecord) after);
    }
    if (before != null) {
      state.count(-kind.countedKeys(), -kind.countedBytes(key, before));
      if (before.expiresAtMillis() != 0) {
        expiry.remove(before.expiresAtMillis(), key);
      }
    }
    if (after != null) {
      state.count(kind.countedKeys(), kind.countedBytes(key, after));
      if (after.expiresAtMillis() != 0) {
        expiry.add(after.expiresAtMillis(), key);
      }
    }
    // Only an intent's index entry depends on its value.
    if (before == null || after == null || kind == RecordKind.INTENT) {
      reindex(
          kind,
          before == null ? null : kind.indexKey(key, before),
          after == null ? null : kind.indexKey(key, after));
    }
    kind.track(key, before, after, locks);
    summaries.replace(key, before, after);
    kind.report(key, after, changes);
    RecordHash hash = before == null ? null : before.hash();
    byte[] bytes = after == null ? null : after.bytes();
    return kind.isShortLived()
        ? state.replaceShortLived(key, hash, bytes)
        : state.replaceHashed(key, hash, bytes);
  }

  private void reindex(RecordKind kind, byte @Nullable [] before, byte @Nullable [] after) {
    if (before == null && after != null) {
      if (kind.isShortLived()) {
        state.staged().putShortLived(after, EMPTY);
      } else {
        state.staged().putNew(after, EMPTY);
      }
    } else if (before != null && after == null) {
      state.staged().delete(before);
    }
  }

  /** Stores the header of an attempt's intents in a slot; null deletes it. */
  public void setHeader(int slot, Attempt attempt, @Nullable IntentHeader header) {
    IntentHeader before = intents().header(slot, attempt);
    if (!Objects.equals(before, header)) {
      replace(KeyCodec.intentHeader(slot, attempt), before, header);
    }
  }

  /** Handles a record whose entry in the expiry index is due. */
  public void expire(ExpiryIndex.Due due) {
    RecordKind.of(due.recordKey()).expire(due, this);
  }

  public LockTable locks() {
    return locks;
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
