package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Visits the keys of the MVCC store in order, at the current or a past revision.
 *
 * <p>A past state is reconstructed in chunks, by merging the current values that are old enough
 * with the past values that were replaced after the revision.
 */
final class KeyScan {
  private static final int MAX_CHUNK_KEYS = 256;

  private static final int FIRST_CHUNK_KEYS = 32;

  private static final int MAX_CHUNK_BYTES = 1 << 20;

  /** The number of a key's versions to skip by iterating before the scan seeks instead. */
  private static final int MAX_SKIPPED = 8;

  @FunctionalInterface
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(ByteString key, VersionedValue value);
  }

  private final MvccState state;

  KeyScan(MvccState state) {
    this.state = state;
  }

  /** Visits the keys in the interval as of a revision, which must not have been compacted. */
  void scan(KeyInterval interval, long revision, Visitor visitor) {
    if (revision == state.revision()) {
      scanCurrent(
          interval,
          (key, value) -> state.deferredDeletes().contains(key) || visitor.visit(key, value));
      return;
    }
    KeyInterval remaining = interval;
    // Chunks start small and grow, so that little work is wasted if the visitor stops early.
    int chunkKeys = FIRST_CHUNK_KEYS;
    while (true) {
      Chunk chunk = new Chunk(revision, chunkKeys);
      chunkKeys = Math.min(MAX_CHUNK_KEYS, 2 * chunkKeys);
      ByteString end = chunk.addPast(remaining, chunk.addCurrent(remaining));
      for (Map.Entry<ByteString, VersionedValue> found : chunk.upTo(end).entrySet()) {
        if (!visitor.visit(found.getKey(), found.getValue())) {
          return;
        }
      }
      if (end == null) {
        return;
      }
      remaining = remaining.startingAt(end);
    }
  }

  /** Visits the current records, including those of {@link DeferredDeletes}. */
  private void scanCurrent(KeyInterval interval, Visitor visitor) {
    if (interval.isOneKey()) {
      // A lookup costs a fraction of a scan.
      byte[] record = state.get(MvccKeys.current(interval.start()));
      if (record != null) {
        visitor.visit(interval.start(), VersionedValue.parse(record));
      }
      return;
    }
    // Current values share one storage prefix, and past values another. A scan with a null end
    // stops at the end of its prefix.
    ByteString end = interval.end();
    state.scanWithinPrefix(
        MvccKeys.current(interval.start()),
        end == null ? null : MvccKeys.current(end),
        (key, record) ->
            visitor.visit(MvccKeys.userKeyOfCurrent(key), VersionedValue.parse(record)));
  }

  /** A bounded run of consecutive keys of a past state. */
  private final class Chunk {
    private final long revision;
    private final int maxKeys;
    private final NavigableMap<ByteString, VersionedValue> found = new TreeMap<>(RangeOrder.BYTES);
    private int keys;
    private int bytes;

    Chunk(long revision, int maxKeys) {
      this.maxKeys = maxKeys;
      this.revision = revision;
    }

    NavigableMap<ByteString, VersionedValue> upTo(@Nullable ByteString end) {
      return end == null ? found : found.headMap(end, false);
    }

    /** Adds current values that existed at the revision. Returns the end key, or null if last. */
    @Nullable ByteString addCurrent(KeyInterval interval) {
      @Nullable ByteString[] end = new @Nullable ByteString[1];
      scanCurrent(
          interval,
          (key, value) -> {
            // A deleted key counts too, or each chunk would skip all that follow it.
            if (value.revision() <= revision && !state.deferredDeletes().contains(key)) {
              found.put(key, value);
            }
            end[0] = countAndCheckFull(key, value) ? KeyInterval.after(key) : null;
            return end[0] == null;
          });
      return end[0];
    }

    @Nullable ByteString addPast(KeyInterval interval, @Nullable ByteString end) {
      keys = 0;
      bytes = 0;
      KeyInterval chunk = end == null ? interval : new KeyInterval(interval.start(), end);
      PastCursor cursor = new PastCursor(MvccKeys.past(chunk.start(), 0, 0));
      ByteString last = chunk.end();
      byte[] to = last == null ? null : MvccKeys.past(last, 0, 0);
      while (cursor.next != null) {
        byte[] from = cursor.next;
        cursor.next = null;
        state.scanWithinPrefix(from, to, cursor::visit);
      }
      return cursor.end == null ? end : cursor.end;
    }

    private boolean countAndCheckFull(ByteString key, VersionedValue value) {
      bytes += key.size() + value.bytes().length;
      return ++keys == maxKeys || bytes >= MAX_CHUNK_BYTES;
    }

    /**
     * Finds, for each key, the first value that was replaced after the revision. Past values are
     * sorted by key, and then by the revision and offset of the change that replaced them.
     */
    private final class PastCursor {

      /** The storage key to seek to next, or null if the scan is finished. */
      private byte @Nullable [] next;

      /** The chunk's end key if the chunk has become full, and null otherwise. */
      private @Nullable ByteString end;

      private ByteString key = ByteString.EMPTY;
      private boolean versionFound;
      private int skipped;

      PastCursor(byte[] from) {
        this.next = from;
      }

      boolean visit(byte[] recordKey, byte[] record) {
        ByteString visited = MvccKeys.userKeyOfPast(recordKey);

        if (!visited.equals(key)) {
          key = visited;
          versionFound = false;
          skipped = 0;
        }
        if (versionFound || MvccKeys.revision(recordKey) <= revision) {
          return skip();
        }
        versionFound = true;
        VersionedValue value = state.deferredDeletes().pastValue(key, record);
        if (value.revision() <= revision) {
          found.put(key, value);
          end = countAndCheckFull(key, value) ? KeyInterval.after(key) : null;
        }
        return end == null;
      }

      private boolean skip() {
        if (++skipped <= MAX_SKIPPED) {
          return true;
        }
        next =
            versionFound
                ? MvccKeys.past(key, Long.MAX_VALUE, MvccKeys.MAX_OFFSET)
                : MvccKeys.past(key, revision + 1, 0);
        skipped = 0;
        return false;
      }
    }
  }
}
