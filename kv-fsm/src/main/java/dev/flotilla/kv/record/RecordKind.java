package dev.flotilla.kv.record;

import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.Session;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The kinds of record that are stored in a slot, and how each is counted, indexed and expired. */
public enum RecordKind {
  /** The counter from which the slot's keys get their revisions. */
  SLOT_REVISION(0x00) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return new Bookkeeping(bytes, 0);
    }

    @Override
    public boolean isCached() {
      return true;
    }
  },

  /** The flushes whose keys are still stored. */
  TOMBSTONE(0x01) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return Tombstone.parse(bytes);
    }

    @Override
    public boolean hidesKeys() {
      return true;
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.flushes().replaceTombstone(KeyCodec.slotOf(key), (Tombstone) after);
    }
  },

  /** A client's recent responses, which deduplicate retries. */
  SESSION(0x10) {
    @Override
    public RecordValue parse(byte[] bytes) {
      // A session stores the time under which the expiry index lists it.
      return new Bookkeeping(bytes, Session.indexedAtMillis(bytes));
    }

    @Override
    public boolean isCached() {
      return true;
    }

    @Override
    void expire(ExpiryIndex.DueEntry due, RecordStore store) {
      store.sessions().sweep(due);
    }
  },

  /** A user key and its value. */
  DATA(0x20) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return DataRecord.parse(bytes);
    }

    @Override
    public int countedKeys() {
      return 1;
    }

    @Override
    public long countedBytes(byte[] key, RecordValue value) {
      return (long) KeyCodec.userKeyBytes(key) + ((DataRecord) value).storedValueBytes();
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.orderedIndexKey(key);
    }

    @Override
    void reportChangedKeys(
        byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
      changes.changed(
          KeyCodec.userKey(key), after instanceof DataRecord record ? record.changeRevision() : 0);
    }

    @Override
    public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
      return DataRecord.parse(bytes)
          .withShiftedExpiry(new TtlShift(oldClockMillis, ttlShiftMillis));
    }

    /** Deletes an expired key. No revision changes, because reads already treat it as absent. */
    @Override
    void expire(ExpiryIndex.DueEntry due, RecordStore store) {
      if (store.removeIfFlushed(due.recordKey())) {
        return;
      }
      if (store.locks().suspendsExpiry(due.recordKey())) {
        // A key does not expire while a transaction has locked it. Releasing the lock puts the key
        // back into the expiry index.
        store.expiry().remove(due.atMillis(), due.recordKey());
        return;
      }
      DataRecord stored = store.data(due.recordKey());
      if (stored == null || stored.expiresAtMillis() != due.atMillis()) {
        throw new IllegalStateException("the expiry index names a key that does not expire then");
      }
      store.replaceKey(due.recordKey(), stored, null);
      store.reportExpired(due.recordKey(), stored);
    }
  },

  /** The mark of an absent key that a client watches. */
  MARK(0x28) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return MarkRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.marks().replace(key, (MarkRecord) after);
    }

    @Override
    void expire(ExpiryIndex.DueEntry due, RecordStore store) {
      store.marks().expire(store, due.recordKey());
    }
  },

  /** The locks and pending writes of a prepared two-phase commit. */
  LOCKS(0x30) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return LockRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceLocks(key, (LockRecord) before, (LockRecord) after);
    }

    /**
     * Reports keys as changed as soon as they are locked for a write, so that balancers stop
     * serving them from their caches. Reporting them when they are written would be too late: the
     * commit is decided in another group, and may be acknowledged before this group learns of it.
     */
    @Override
    void reportChangedKeys(
        byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
      if (after instanceof LockRecord locks) {
        for (LockRecord.Entry entry : locks.entries()) {
          if (entry.writes()) {
            changes.changed(entry.key(), locks.number());
          }
        }
      }
    }

    @Override
    public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
      return LockRecord.parse(bytes)
          .withShiftedExpiry(new TtlShift(oldClockMillis, ttlShiftMillis));
    }
  },

  /** An {@link IntentRecord}. A key that it will create is in the index of pending keys. */
  INTENT(0x31) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return IntentRecord.parse(bytes);
    }

    @Override
    byte @Nullable [] indexKey(byte[] key, RecordValue value) {
      return ((IntentRecord) value).createsKey() ? KeyCodec.pendingKey(key) : null;
    }

    @Override
    void reportChangedKeys(
        byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
      if (after instanceof IntentRecord intent && intent.entry().writes()) {
        changes.changed(KeyCodec.keyOfIntent(key), intent.lock().number());
      }
    }

    @Override
    public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
      IntentRecord intent = IntentRecord.parse(bytes);
      return intent.withLock(
          intent.lock().withShiftedExpiry(new TtlShift(oldClockMillis, ttlShiftMillis)));
    }
  },

  /** The metadata of one transaction's intents in the slot. */
  INTENT_HEADER(0x32) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return IntentHeader.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceHeader(key, (IntentHeader) after);
    }
  },

  /** The lock of a prepared flush. */
  FLUSH_LOCK(0x33) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return FlushLock.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceFlushLock(key, (FlushLock) after);
    }
  },

  /** A lock on the keys that match some patterns. */
  RANGE_LOCK(0x34) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return RangeLockRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceRangeLock(key, (RangeLockRecord) after);
    }
  },

  /** The commit record of a two-phase commit. */
  DECISION(0x40) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return DecisionRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.txnIndex(key);
    }

    @Override
    void updateLockTable(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceDecision(key, (DecisionRecord) after);
    }
  },

  /** The record that keeps aborted transaction attempts from committing. */
  FENCE(0x41) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return FenceRecord.parse(bytes);
    }
  },

  /** A sub-record of a key, such as a page of a collection's B+tree. */
  PART(0x50) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return PartRecord.parse(bytes);
    }

    @Override
    public long countedBytes(byte[] key, RecordValue value) {
      return value.valueBytes();
    }
  },

  /** A marker that schedules unreferenced parts for deletion. */
  GARBAGE(0x51) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return GarbageRecord.parse(bytes);
    }

    @Override
    void expire(ExpiryIndex.DueEntry due, RecordStore store) {
      store.parts().sweep(due.recordKey());
    }
  };

  private static final @Nullable RecordKind[] BY_TYPE = new RecordKind[256];

  static {
    for (RecordKind kind : values()) {
      BY_TYPE[kind.type] = kind;
    }
  }

  /** The type byte, which follows the slot in a record's key. */
  final int type;

  RecordKind(int type) {
    this.type = type;
  }

  /** Returns a slot record's kind, or throws {@code IllegalStateException} if it is unknown. */
  public static RecordKind of(byte[] key) {
    RecordKind kind = BY_TYPE[KeyCodec.typeOf(key)];
    if (kind == null) {
      throw new IllegalStateException("unknown type " + KeyCodec.typeOf(key));
    }
    return kind;
  }

  public abstract RecordValue parse(byte[] bytes);

  /** Returns whether such a record makes stored keys count as deleted. */
  public boolean hidesKeys() {
    return false;
  }

  /** Returns how much one record adds to the group's key count. */
  public int countedKeys() {
    return 0;
  }

  /** Returns how much the record adds to the group's total size of keys and values. */
  public long countedBytes(byte[] key, RecordValue value) {
    return 0;
  }

  /** Returns the key of the record's entry in an index other than the expiry index, or null. */
  byte @Nullable [] indexKey(byte[] key, RecordValue value) {
    return null;
  }

  /** Visits the keys of the record's entries in all indexes, including {@link DueKeyIndex}. */
  public final void forEachIndexKey(byte[] key, RecordValue value, Consumer<byte[]> action) {
    byte[] indexKey = indexKey(key, value);
    if (indexKey != null) {
      action.accept(indexKey);
    }
    if (value.expiresAtMillis() != 0) {
      action.accept(RecordKeys.expiry(value.expiresAtMillis(), key));
    }
    if (value instanceof DataRecord record
        && DueKeyIndex.entryOf(key, record) instanceof byte[] entry) {
      action.accept(entry);
    }
  }

  /** Updates the lock table when a record is replaced. Null stands for an absent record. */
  void updateLockTable(
      byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {}

  /**
   * Reports the user keys that balancers must drop from their read caches when a record is
   * replaced, each with its change revision, or 0 if it is deleted ({@code after} is null).
   */
  void reportChangedKeys(byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {}

  /** Returns whether such a record and its index entry usually last only one two-phase commit. */
  final boolean isShortLived() {
    return this == LOCKS || this == DECISION;
  }

  /** Returns whether replicas cache information about such records, which a move must drop. */
  public boolean isCached() {
    return false;
  }

  /** Returns the record's value for a restored group; see {@link TtlShift}. */
  public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
    return parse(bytes);
  }

  /** Handles a record whose entry in the expiry index is due, and removes or moves that entry. */
  void expire(ExpiryIndex.DueEntry due, RecordStore store) {
    throw new IllegalStateException("the expiry index names an unknown record");
  }

  /** The value of an internal record, which contains no user data. */
  private record Bookkeeping(byte[] bytes, long expiresAtMillis) implements RecordValue {}
}
