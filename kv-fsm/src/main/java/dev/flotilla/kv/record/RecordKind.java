package dev.flotilla.kv.record;

import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.Session;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The kinds of record in a slot, and how each is counted, indexed and expired. */
public enum RecordKind {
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

  SESSION(0x10) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return new Bookkeeping(bytes, Session.indexedAtMillis(bytes));
    }

    @Override
    public boolean isCached() {
      return true;
    }

    @Override
    void expire(ExpiryIndex.Due due, RecordStore store) {
      store.sessions().sweep(due);
    }
  },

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
      return (long) KeyCodec.userKeyBytes(key) + value.valueBytes();
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.ordered(key);
    }

    @Override
    void report(byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
      changes.changed(
          KeyCodec.userKey(key), after instanceof DataRecord record ? record.changeRevision() : 0);
    }

    @Override
    public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
      return DataRecord.parse(bytes).withDeadline(new TtlShift(oldClockMillis, ttlShiftMillis));
    }

    /** Reads already treat an expired key as absent, so no revision changes. */
    @Override
    void expire(ExpiryIndex.Due due, RecordStore store) {
      if (store.locks().isLocked(due.recordKey())) {
        store.expiry().remove(due.atMillis(), due.recordKey()); // the lock's end puts it back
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

  LOCKS(0x30) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return LockRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.unfinished(key);
    }

    @Override
    void track(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceLocks(key, (LockRecord) before, (LockRecord) after);
    }

    /** The transaction takes effect in another group, and this one learns of that only later. */
    @Override
    void report(byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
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
      return LockRecord.parse(bytes).withDeadlines(new TtlShift(oldClockMillis, ttlShiftMillis));
    }
  },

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
    void report(byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {
      if (after instanceof IntentRecord intent && intent.entry().writes()) {
        changes.changed(KeyCodec.keyOfIntent(key), intent.lock().number());
      }
    }

    @Override
    public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
      IntentRecord intent = IntentRecord.parse(bytes);
      return intent.with(intent.lock().withDeadlines(new TtlShift(oldClockMillis, ttlShiftMillis)));
    }
  },

  INTENT_HEADER(0x32) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return IntentHeader.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.unfinished(key);
    }

    @Override
    void track(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceHeader(key, (IntentHeader) after);
    }
  },

  DECISION(0x40) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return DecisionRecord.parse(bytes);
    }

    @Override
    byte[] indexKey(byte[] key, RecordValue value) {
      return KeyCodec.unfinished(key);
    }

    @Override
    void track(
        byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {
      table.replaceDecision(key, (DecisionRecord) after);
    }
  },

  FENCE(0x41) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return FenceRecord.parse(bytes);
    }
  },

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

  GARBAGE(0x51) {
    @Override
    public RecordValue parse(byte[] bytes) {
      return GarbageRecord.parse(bytes);
    }

    @Override
    void expire(ExpiryIndex.Due due, RecordStore store) {
      store.parts().sweep(due.recordKey());
    }
  };

  private static final @Nullable RecordKind[] BY_TYPE = new RecordKind[256];

  static {
    for (RecordKind kind : values()) {
      BY_TYPE[kind.type] = kind;
    }
  }

  /** The byte of a key that follows the slot. */
  final int type;

  RecordKind(int type) {
    this.type = type;
  }

  /**
   * @param key of a record in a slot
   * @throws IllegalStateException when its type is unknown
   */
  public static RecordKind of(byte[] key) {
    RecordKind kind = BY_TYPE[KeyCodec.typeOf(key)];
    if (kind == null) {
      throw new IllegalStateException("unknown type " + KeyCodec.typeOf(key));
    }
    return kind;
  }

  public abstract RecordValue parse(byte[] bytes);

  /** What one record adds to the group's number of keys. */
  public int countedKeys() {
    return 0;
  }

  /** What the record adds to the group's size of keys and values. */
  public long countedBytes(byte[] key, RecordValue value) {
    return 0;
  }

  /** The key of the record's entry in an index other than that of expiry; null if it has none. */
  byte @Nullable [] indexKey(byte[] key, RecordValue value) {
    return null;
  }

  /** Visits the keys of the record's entries in all indexes. */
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

  /** Keeps the table in step with a record that is replaced; null = absent. */
  void track(
      byte[] key, @Nullable RecordValue before, @Nullable RecordValue after, LockTable table) {}

  /** Names the users' keys that the replacement of a record changes; null = it is deleted. */
  void report(byte[] key, @Nullable RecordValue after, RecordStore.KeyChanges changes) {}

  /** Whether such a record and its index entry usually last only for one two-phase commit. */
  final boolean isShortLived() {
    return this == LOCKS || this == DECISION;
  }

  /** Whether a replica remembers such records, and so must learn when a move replaces one. */
  public boolean isCached() {
    return false;
  }

  /**
   * The value in a restored group.
   *
   * @param ttlShiftMillis postpones the deadlines of keys that were live at {@code oldClockMillis}
   */
  public RecordValue restore(byte[] bytes, long oldClockMillis, long ttlShiftMillis) {
    return parse(bytes);
  }

  /** Handles a record whose entry in the expiry index is due, and removes or moves that entry. */
  void expire(ExpiryIndex.Due due, RecordStore store) {
    throw new IllegalStateException("the expiry index names an unknown record");
  }

  /** A value that holds nothing of a user's. */
  private record Bookkeeping(byte[] bytes, long expiresAtMillis) implements RecordValue {}
}
