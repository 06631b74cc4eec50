package dev.flotilla.kv.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;

/**
 * One iterator for a series of scans. A new one would search the index of every table again, which
 * costs more than reading a short range. It sees the database as it was when it was made.
 *
 * <p>It has no upper bound, so it gives up where it would pass many deleted records.
 */
final class RocksDbSharedIterator implements AutoCloseable {
  /** Passing this many costs about as much as a new iterator. */
  static final int MAX_SKIPPED = 512;

  private final ReadOptions options = new ReadOptions().setMaxSkippableInternalKeys(MAX_SKIPPED);
  private final RocksIterator iterator;

  /** The end of the last scan, if the iterator stands at the first key from there on. */
  private byte @Nullable [] reached;

  /** Where the iterator stands; null = after the last key, or it has given up. */
  private byte @Nullable [] key;

  RocksDbSharedIterator(RocksDB db) {
    iterator = db.newIterator(options);
  }

  /**
   * As {@link KvEngine#scan}.
   *
   * @return the key from which another iterator must go on; null = the scan is over
   */
  byte @Nullable [] scan(byte[] from, byte[] to, KvEngine.Visitor visitor) throws RocksDBException {
    if (!standsAt(from)) {
      iterator.seek(from);
      readKey();
    }
    reached = null;
    byte[] visited = null;
    while (key != null && Arrays.compareUnsigned(key, to) < 0) {
      visited = key;
      if (!visitor.visit(visited, iterator.value())) {
        return null;
      }
      iterator.next();
      readKey();
    }
    if (key == null && hasGivenUp()) {
      return visited == null ? from : Arrays.copyOf(visited, visited.length + 1);
    }
    reached = to;
    return null;
  }

  private boolean standsAt(byte[] from) {
    return reached != null
        && Arrays.compareUnsigned(reached, from) <= 0
        && (key == null || Arrays.compareUnsigned(from, key) <= 0);
  }

  private void readKey() {
    key = iterator.isValid() ? iterator.key() : null;
  }

  private boolean hasGivenUp() throws RocksDBException {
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
