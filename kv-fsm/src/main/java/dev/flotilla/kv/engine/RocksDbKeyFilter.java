package dev.flotilla.kv.engine;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Bloom filter of all keys in a database. Every write first reads the record that it replaces,
 * and RocksDB proves a new key absent by asking the filter of each of a dozen files.
 *
 * <p>The filter is not stored. It is built anew whenever the lookups of absent keys that it has not
 * prevented have cost as much as a scan. That one rule covers a restart, growth and deleted keys.
 * Each write does a part of the scan, while the old filter answers if there is memory for both.
 *
 * <p>Any thread may ask the filter, and the database's one writing thread does the rest.
 */
final class RocksDbKeyFilter implements AutoCloseable {
  /** Memory is counted in units of this size, which is also the least size of a filter. */
  static final int UNIT_BYTES = 32 << 10;

  /** A lookup costs about as much as scanning this many records, or this many bytes. */
  private static final int RECORDS_PER_LOOKUP = 16;

  private static final int BYTES_PER_LOOKUP = 8 << 10;

  /** One absent key in 500 passes a new filter, and one in ten after the keys have quadrupled. */
  private static final int BYTES_PER_KEY = 3;

  /** A write scans up to this many times its own records and bytes. */
  private static final int SCAN_FACTOR = 8;

  /** RocksDB cannot pause within a run of tombstones, so a longer one ends the scan. */
  private static final int MAX_TOMBSTONE_RUN = 1 << 17;

  private static final Logger LOG = LoggerFactory.getLogger(RocksDbKeyFilter.class);
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  /** A key sets four bits of one word, so a lookup misses the processor's cache only once. */
  private record Bits(Arena arena, MemorySegment words) {
    int units() {
      return (int) (words.byteSize() / UNIT_BYTES);
    }

    private long indexOf(long hash) {
      return Math.unsignedMultiplyHigh(hash, words.byteSize() / Long.BYTES);
    }

    private static long maskOf(long hash) {
      return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
    }

    void add(byte[] key) {
      long hash = XXH3.hashBytesToLong(key);
      long index = indexOf(hash);
      words.setAtIndex(JAVA_LONG, index, words.getAtIndex(JAVA_LONG, index) | maskOf(hash));
    }

    boolean mayContain(byte[] key) {
      long hash = XXH3.hashBytesToLong(key);
      return (~words.getAtIndex(JAVA_LONG, indexOf(hash)) & maskOf(hash)) == 0;
    }
  }

  private final RocksDB db;
  private final Semaphore freeUnits;
  private final AtomicLong absentLookups = new AtomicLong();

  /** The bits that cover every key, or null. */
  private volatile @Nullable Bits complete;

  /** The bits that the scan is filling, or null if there is no scan. */
  private @Nullable Bits next;

  private byte[] resumeKey = {};

  /** {@code freeUnits} is the memory that the filters of all databases share. */
  RocksDbKeyFilter(RocksDB db, Semaphore freeUnits) {
    this.db = db;
    this.freeUnits = freeUnits;
  }

  /** Returns false only if the key is absent. */
  boolean mayContain(byte[] key) {
    Bits current = complete;
    try {
      return current == null || current.mayContain(key);
    } catch (IllegalStateException _) {
      return true; // the writer has just freed these bits
    }
  }

  /** Counts a lookup that has reached RocksDB and found nothing. */
  void recordAbsent() {
    absentLookups.incrementAndGet();
  }

  /** Must be called before the key is stored. */
  void add(byte[] key) {
    Bits current = complete;
    if (current != null) {
      current.add(key);
    }
    if (next != null) {
      next.add(key);
    }
  }

  /**
   * Starts a new filter if one is due. Must be called before the keys of a write are {@linkplain
   * #add added}, because the scan cannot see them yet.
   */
  @SuppressWarnings("MustBeClosedChecker") // free() closes the arena
  void startIfDue(long diskBytes) throws RocksDBException {
    long leastLookups =
        Math.max(UNIT_BYTES / BYTES_PER_KEY / RECORDS_PER_LOOKUP, diskBytes / BYTES_PER_LOOKUP);
    if (next != null || absentLookups.get() < leastLookups) {
      return;
    }
    long keys = db.getLongProperty("rocksdb.estimate-num-keys");
    if (absentLookups.get() < keys / RECORDS_PER_LOOKUP) {
      return;
    }
    absentLookups.set(0);
    int wanted = Math.clamp(Math.ceilDiv(keys * BYTES_PER_KEY, UNIT_BYTES), 1, Integer.MAX_VALUE);
    int free = freeUnits.availablePermits();
    int units = Math.min(wanted, free + (complete instanceof Bits old ? old.units() : 0));
    // With less than a byte for each key, the next scan would be due too soon.
    if ((long) units * BYTES_PER_KEY < wanted) {
      return;
    }
    if (free < units) {
      clear();
    }
    if (freeUnits.tryAcquire(units)) {
      Arena arena = Arena.ofShared();
      next = new Bits(arena, arena.allocate((long) units * UNIT_BYTES, Long.BYTES));
      resumeKey = new byte[0];
    }
  }

  /** Does the part of the scan that falls to a write of this size. */
  void continueScan(long writtenRecords, long writtenBytes) {
    Bits filling = next;
    try {
      if (filling == null
          || !scanInto(filling, SCAN_FACTOR * writtenRecords, SCAN_FACTOR * writtenBytes)) {
        return;
      }
      replaceComplete(filling);
    } catch (RocksDBException e) {
      // The write does not need the scan, and a read that needs a damaged block will report it.
      LOG.debug("the key filter is not renewed", e);
      free(filling);
    }
    next = null;
    absentLookups.set(0);
  }

  /** Returns whether the scan has reached the end. Tombstones count as records. */
  private boolean scanInto(Bits filling, long maxRecords, long maxBytes) throws RocksDBException {
    db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    try (PerfContext counters = db.getPerfContext();
        ReadOptions options =
            new ReadOptions().setFillCache(false).setMaxSkippableInternalKeys(MAX_TOMBSTONE_RUN);
        RocksIterator stored = db.newIterator(options)) {
      byte[] firstByte = new byte[1]; // RocksDB returns the whole length
      long records = -counters.getInternalDeleteSkippedCount();
      long bytes = 0;
      for (stored.seek(resumeKey); stored.isValid(); stored.next()) {
        resumeKey = stored.key();
        if (records++ + counters.getInternalDeleteSkippedCount() > maxRecords || bytes > maxBytes) {
          return false;
        }
        filling.add(resumeKey);
        bytes += resumeKey.length + stored.value(firstByte);
      }
      stored.status();
      return true;
    }
  }

  /** Frees the filter. Must be called before keys are stored without being added. */
  void clear() {
    replaceComplete(null);
    free(next);
    next = null;
  }

  private void replaceComplete(@Nullable Bits bits) {
    Bits old = complete;
    complete = bits;
    free(old);
  }

  private void free(@Nullable Bits bits) {
    if (bits != null) {
      bits.arena.close();
      freeUnits.release(bits.units());
    }
  }

  @Override
  public void close() {
    clear();
  }
}
