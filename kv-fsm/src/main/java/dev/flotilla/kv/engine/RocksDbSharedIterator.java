package dev.flotilla.kv.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;

/**
 * A RocksDB iterator that is reused for a series of scans. A new iterator would search the index of
 * every SST file again, which costs more than reading a short range. The iterator sees the database
 * as of its creation.
 *
 * <p>The scans have different ends, so the iterator has no upper bound, and its search for the next
 * key could run through many tombstones beyond a scan's end. {@link #MAX_SKIPPED} limits that
 * search.
 */
final class RocksDbSharedIterator implements AutoCloseable {
  /**
   * The most tombstones and overwritten versions that the iterator steps over to reach the next
   * key, before {@link #scan} stops. Skipping this many costs about as much as a new iterator.
   */
  static final int MAX_SKIPPED = 512;

  private final ReadOptions options = new ReadOptions().setMaxSkippableInternalKeys(MAX_SKIPPED);
  private final RocksIterator iterator;

  /** The previous scan's upper bound if the iterator is at the first key from there, or null. */
  private byte @Nullable [] previousEnd;

  /** The iterator's current key, or null if the iterator is exhausted or has hit the skip limit. */
  private byte @Nullable [] key;

  RocksDbSharedIterator(RocksDB db) {
    iterator = db.newIterator(options);
  }

  /**
   * Scans a range like {@link KvEngine#scan}. Returns the key from which the caller must continue
   * with another iterator, or null if the scan is complete.
   */
  byte @Nullable [] scan(byte[] from, byte[] to, KvEngine.Visitor visitor) throws RocksDBException {
    if (!isPositionedAt(from)) {
      iterator.seek(from);
      readKey();
    }
    previousEnd = null;
    byte[] visited = null;
    while (key != null && Arrays.compareUnsigned(key, to) < 0) {
      visited = key;
      if (!visitor.visit(visited, iterator.value())) {
        return null;
      }
      iterator.next();
      readKey();
    }
    if (key == null && hitSkipLimit()) {
      return visited == null ? from : Arrays.copyOf(visited, visited.length + 1);
    }
    previousEnd = to;
    return null;
  }

  private boolean isPositionedAt(byte[] from) {
    return previousEnd != null
        && Arrays.compareUnsigned(previousEnd, from) <= 0
        && (key == null || Arrays.compareUnsigned(from, key) <= 0);
  }

  private void readKey() {
    key = iterator.isValid() ? iterator.key() : null;
  }

  private boolean hitSkipLimit() throws RocksDBException {
    try {
      iterator.status();
      return false;
    } catch (RocksDBException e) {
      Status status = e.getStatus();
      if (status == null || status.getCode() != Status.Code.Incomplete) {
        throw e;
      }
      return true;
    }
  }

  @Override
  public void close() {
    iterator.close();
    options.close();
  }
}
