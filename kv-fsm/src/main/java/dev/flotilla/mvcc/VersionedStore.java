package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * Stores the current value of each key of the MVCC store, and the history of all changes. A change
 * writes the current value and an event, and moves the replaced value to a "past" record in the
 * history, except for {@link DeferredDeletes}.
 */
final class VersionedStore {
  /** The value bytes that one revision moves to the history at once, if it may defer the rest. */
  static final int DEFER_THRESHOLD_BYTES = 2 << 20;

  /** The maximum value bytes that one revision may delete without deferral. */
  private static final long MAX_MOVED_BYTES = 64L << 20;

  /** The maximum value bytes that one revision may delete with deferral, which reads them all. */
  private static final long MAX_DEFERRED_BYTES = 1L << 30;

  /** The minimum size of a deferred value. A smaller value is cheaper to move than to defer. */
  private static final int MIN_DEFERRED_BYTES = 128;

  private static final int FORMAT = 1;
  private static final byte[] EMPTY = new byte[0];

  /** An event in the history. The offset is its position within its revision. */
  record Change(long revision, int offset, boolean delete, ByteString key) {
    static Change parse(byte[] key, byte[] record) {
      RecordReader reader = new RecordReader(record, FORMAT);
      boolean delete = reader.readByte() != 0;
      return new Change(
          MvccKeys.revision(key),
          MvccKeys.offset(key),
          delete,
          UnsafeByteOperations.unsafeWrap(
              record, reader.position(), record.length - reader.position()));
    }
  }

  private final MvccState state;

  VersionedStore(MvccState state) {
    this.state = state;
  }

  static long maxDeletedBytes(boolean mayDefer) {
    return mayDefer ? MAX_DEFERRED_BYTES : MAX_MOVED_BYTES;
  }

  @Nullable VersionedValue get(ByteString key) {
    return state.deferredDeletes().contains(key) ? null : getUndeferred(key);
  }

  /** Saves a lookup for a key that is known not to be among the {@link DeferredDeletes}. */
  @Nullable VersionedValue getUndeferred(ByteString key) {
    byte[] record = state.get(MvccKeys.current(key));
    return record == null ? null : VersionedValue.parse(record);
  }

  /** Puts a key in the revision being written. {@code before} is null if the key is absent. */
  void put(ByteString key, @Nullable VersionedValue before, ByteString value, long lease) {
    int offset = state.nextChange();
    state.deferredDeletes().moveToHistory(key);
    long revision = state.revision();
    byte[] after =
        VersionedValue.encode(
            revision,
            offset,
            before == null ? revision : before.createRevision(),
            before == null ? 1 : before.version() + 1,
            lease,
            /* copyId= */ 0,
            value);
    put(key, before, after, offset, lease, value.size());
  }

  /** Puts a key of another store, with the version and the revision of creation that it had. */
  void put(KeyValue kv, @Nullable VersionedValue before, long copyId) {
    int offset = state.nextChange();
    state.deferredDeletes().moveToHistory(kv.getKey());
    byte[] after =
        VersionedValue.encode(
            state.revision(),
            offset,
            kv.getCreateRevision(),
            kv.getVersion(),
            kv.getLease(),
            copyId,
            kv.getValue());
    put(kv.getKey(), before, after, offset, kv.getLease(), kv.getValue().size());
  }

  private void put(
      ByteString key,
      @Nullable VersionedValue before,
      byte[] after,
      int offset,
      long lease,
      int valueBytes) {
    applyChange(key, before, after, offset);
    updateLeaseAttachment(key, before == null ? 0 : before.lease(), lease);
    if (before == null) {
      state.adjustCounts(1, key.size() + valueBytes);
    } else {
      state.adjustCounts(0, valueBytes - before.valueBytes());
    }
  }

  /** Deletes an existing key in the revision being written. Only a large value is deferred. */
  void delete(ByteString key, VersionedValue before, boolean defer) {
    int offset = state.nextChange();
    if (defer && before.valueBytes() >= MIN_DEFERRED_BYTES) {
      state.addToKeyspaceHash(StateDigest.change(MvccKeys.current(key), before.bytes(), null));
      state.deferredDeletes().add(key, state.revision(), offset);
      addEvent(key, /* delete= */ true, offset);
    } else {
      applyChange(key, before, null, offset);
    }
    updateLeaseAttachment(key, before.lease(), 0);
    state.adjustCounts(-1, -key.size() - before.valueBytes());
  }

  private void applyChange(
      ByteString key, @Nullable VersionedValue before, byte @Nullable [] after, int offset) {
    byte[] current = MvccKeys.current(key);
    byte @Nullable [] replaced = before == null ? null : before.bytes();
    state.addToKeyspaceHash(state.replace(current, replaced, after));
    if (replaced != null) {
      state.replace(MvccKeys.past(key, state.revision(), offset), null, replaced);
    }
    addEvent(key, after == null, offset);
  }

  private void addEvent(ByteString key, boolean delete, int offset) {
    byte[] event =
        new RecordWriter(2 + key.size())
            .writeByte(FORMAT)
            .writeByte(delete ? 1 : 0)
            .writeBytes(key)
            .toArray();
    state.replace(MvccKeys.event(state.revision(), offset), null, event);
  }

  /** Updates the index of each lease's keys, given the key's old and new lease id (0 for none). */
  private void updateLeaseAttachment(ByteString key, long before, long after) {
    if (before == after) {
      return;
    }
    if (before != 0) {
      state.replace(MvccKeys.attachment(before, key), EMPTY, null);
    }
    if (after != 0) {
      state.replace(MvccKeys.attachment(after, key), null, EMPTY);
    }
  }

  /** Returns the value that a change replaced, or null if there was none or it was compacted. */
  @Nullable VersionedValue replacedBy(Change change) {
    byte[] record = state.get(MvccKeys.past(change.key(), change.revision(), change.offset()));
    return record == null ? null : state.deferredDeletes().pastValue(change.key(), record);
  }

  /** Returns the value that a put wrote. */
  VersionedValue writtenBy(Change change) {
    VersionedValue current = get(change.key());
    if (current != null
        && current.revision() == change.revision()
        && current.offset() == change.offset()) {
      return current;
    }
    // The value has since been replaced, so it is stored under the key's next change.
    @Nullable VersionedValue[] found = new @Nullable VersionedValue[1];
    state.scanWithinPrefix(
        MvccKeys.past(change.key(), change.revision(), change.offset() + 1),
        (key, record) -> {
          found[0] = state.deferredDeletes().pastValue(MvccKeys.userKeyOfPast(key), record);
          return false;
        });
    VersionedValue written = found[0];
    if (written == null
        || written.revision() != change.revision()
        || written.offset() != change.offset()) {
      throw new IllegalStateException("the history lacks the value of " + change);
    }
    return written;
  }
}
