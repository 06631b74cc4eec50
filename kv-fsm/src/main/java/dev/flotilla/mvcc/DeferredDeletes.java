package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import java.util.Arrays;
import java.util.Objects;

/**
 * Tracks the values of the MVCC store that are logically deleted but have not yet been moved to the
 * history. Moving all values of a large delete in one log entry would stall the group for seconds,
 * and might not fit into memory.
 *
 * <p>Such a value stays in the key's current record, which readers must ignore, and its past
 * (history) record is an empty placeholder. Later log entries move the values in batches.
 */
final class DeferredDeletes {
  private static final int FORMAT = 1;
  private static final byte[] EMPTY = new byte[0];

  /** The lower bound of the storage keys of the markers. Each deferred delete has one marker. */
  private static final byte[] FIRST = MvccKeys.deferred(ByteString.EMPTY);

  static final int MAX_BATCH_BYTES = 2 << 20;

  private final MvccState state;

  /** False only if there are no deferred deletes, which saves a lookup for each key read. */
  private boolean mayExist;

  /** No marker is below this key. A scan from the beginning would pass ever more tombstones. */
  private byte[] lowest = FIRST;

  DeferredDeletes(MvccState state) {
    this.state = state;
  }

  /** Checks whether deferred deletes exist. Must be called after loading the state. */
  void load() {
    lowest = FIRST;
    findLowest();
  }

  private void findLowest() {
    mayExist = false;
    state.scanWithinPrefix(
        lowest,
        (marker, _) -> {
          lowest = marker;
          mayExist = true;
          return false;
        });
  }

  boolean mayExist() {
    return mayExist;
  }

  /** Marks the key as deleted by the given change, and leaves its value in place. */
  void add(ByteString key, long revision, int offset) {
    byte[] marker = MvccKeys.deferred(key);
    if (!mayExist || Arrays.compareUnsigned(marker, lowest) < 0) {
      lowest = marker;
    }
    mayExist = true;
    byte[] position =
        new RecordWriter(16).writeByte(FORMAT).writeNumber(revision).writeNumber(offset).toArray();
    state.replace(marker, null, position);
    state.replace(MvccKeys.past(key, revision, offset), null, EMPTY);
  }

  /** Returns whether the key's current record holds a deleted value. */
  boolean contains(ByteString key) {
    return mayExist && state.get(MvccKeys.deferred(key)) != null;
  }

  /** Decodes a past record of the key. A placeholder gets the current record's value. */
  VersionedValue pastValue(ByteString key, byte[] record) {
    return VersionedValue.parse(
        record.length > 0 ? record : Objects.requireNonNull(state.get(MvccKeys.current(key))));
  }

  /** Moves the key's value to the history if its delete was deferred. Returns the bytes moved. */
  int moveToHistory(ByteString key) {
    byte[] position = mayExist ? state.get(MvccKeys.deferred(key)) : null;
    if (position == null) {
      return 0;
    }
    RecordReader reader = new RecordReader(position, FORMAT);
    byte[] current = MvccKeys.current(key);
    byte[] value = Objects.requireNonNull(state.get(current));
    state.replace(MvccKeys.past(key, reader.readNumber(), reader.readInt()), EMPTY, value);
    state.replace(current, value, null);
    state.replace(MvccKeys.deferred(key), position, null);
    return value.length;
  }

  void moveNextBatch(int limit, int maxBytes) {
    if (!mayExist) {
      return;
    }
    int[] bytes = {0};
    state.scanInSteps(
        lowest,
        null,
        limit,
        markers -> {
          for (int i = 0; i < markers.size() && bytes[0] < maxBytes; i++) {
            bytes[0] += moveToHistory(MvccKeys.userKeyOfDeferred(markers.get(i).key()));
          }
          return bytes[0] < maxBytes;
        });
    findLowest();
  }
}
