package dev.flotilla.kv.engine;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.SstFileManager;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB instance and its native objects. The objects are closed in reverse order of
 * creation, because any other order crashes the process.
 *
 * <p>The Raft log makes writes durable, and RocksDB's own {@linkplain RocksDbLog log} only shortens
 * a restart. There is only one column family, so that a flush persists the data and the applied
 * index atomically (H36). Separate ones could be left at different log positions by a crash.
 */
final class RocksDatabase implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;

  /**
   * A memtable allocates its Bloom filter and first arena block up front. Both are small, because a
   * node may have hundreds of memtables.
   */
  private static final int MEMTABLE_BLOOM_BYTES = 128 << 10;

  private static final int MEMTABLE_BLOCK_BYTES = 64 << 10;

  static final int LEVELS = 7;

  /**
   * The number of level-0 files that triggers a compaction, by stagger index (a number that differs
   * between a group's replicas). The replicas flush at the same log positions, so with a single
   * trigger they would all compact simultaneously. The values are pairwise coprime, so that the
   * compactions rarely coincide. They are about three times the default to make compactions less
   * frequent, because each rewrites the next level however little data it adds.
   */
  private static final List<Integer> LEVEL_0_COMPACTION_TRIGGERS = List.of(13, 11, 16, 9, 17);

  /** Number of level-0 files at which writes stop until a compaction ends. */
  static final int LEVEL_0_STOP = 48;

  /** The maximum size of the level below level 0: about the input of one level-0 compaction. */
  private static final long BASE_LEVEL_BYTES = 256L << 20;

  /** The size of an SST file in the top two levels. The size doubles with each further level. */
  private static final long TABLE_BYTES = 16L << 20;

  /** Enough open SST files for a group of over 100 GB. Reopening a file costs several reads. */
  private static final int MAX_OPEN_TABLES = 4_096;

  private static final long BYTES_PER_SYNC = 512 << 10;

  private static final long MAX_PENDING_COMPACTION_BYTES = 256L << 30;

  /** Files that wait for their deletion may be this fraction of all files. */
  private static final double MAX_TRASH_RATIO = 0.8;

  private static final long DELETION_STEP_BYTES = 4 << 20;

  private static final int TYPICAL_KEY_BYTES = 32;
  private static final byte[] NO_BUFFER = {};

  private final Deque<AutoCloseable> handles = new ArrayDeque<>();
  final Options options;
  final RocksDB db;
  final ReadOptions readOptions;
  private final WriteOptions unlogged;
  private final WriteOptions logged;
  private final FlushOptions flushOptions;
  private final FlushOptions asyncFlushOptions;
  private final RocksDbLog log;

  /** The callback of the flush that nobody waits for, or null. */
  private volatile @Nullable Runnable flushCallback;

  /** Keeps the database open while {@link #warm} reads it. */
  private final ReadWriteLock closing = new ReentrantReadWriteLock();

  /** Runs manual compactions to reclaim the space of deleted records. */
  final RocksDbReclaimer reclaimer;

  final RocksDbKeyFilter keys;

  private RocksDatabase(
      Path directory, boolean create, RocksDbResources resources, int staggerIndex)
      throws RocksDBException, IOException {
    log = new RocksDbLog(directory, resources.bootId());
    log.deleteUntrustedFiles();
    boolean opened = false;
    try {
      options =
          options(resources, staggerIndex).setCreateIfMissing(create).setErrorIfExists(create);
      SstFileManager files =
          register(
              new SstFileManager(
                  resources.env(),
                  /* logger= */ null,
                  /* rateBytesPerSec= */ 0,
                  MAX_TRASH_RATIO,
                  DELETION_STEP_BYTES));
      options.setSstFileManager(files);
      db = register(RocksDB.open(options, directory.toString()));
      readOptions = register(new ReadOptions());
      log.onOpened();
      // With setNoSlowdown, a write that would stall fails instead, and is retried outside RocksDB.
      // After a flush failed because the disk is full, a write that blocked inside RocksDB would
      // wait forever and prevent the next flush.
      unlogged = register(new WriteOptions()).setDisableWAL(true).setNoSlowdown(true);
      logged = register(new WriteOptions()).setNoSlowdown(true);
      flushOptions = register(new FlushOptions()).setWaitForFlush(true).setAllowWriteStall(true);
      asyncFlushOptions =
          register(new FlushOptions()).setWaitForFlush(false).setAllowWriteStall(true);
      reclaimer = register(new RocksDbReclaimer(db, files, directory));
      keys = register(new RocksDbKeyFilter(db, resources.keyFilterUnits));
      resources.reclaimers().add(reclaimer);
      handles.push(() -> resources.reclaimers().remove(reclaimer));
      opened = true;
    } finally {
      if (!opened) {
        close();
      }
    }
  }

  static RocksDatabase create(Path directory, RocksDbResources resources, int staggerIndex)
      throws RocksDBException, IOException {
    return new RocksDatabase(directory, /* create= */ true, resources, staggerIndex);
  }

  /** Never creates a database, which in place of a lost one would drop acknowledged writes. */
  static RocksDatabase openExisting(Path directory, RocksDbResources resources, int staggerIndex)
      throws RocksDBException, IOException {
    return new RocksDatabase(directory, /* create= */ false, resources, staggerIndex);
  }

  /** See {@link KvEngine#warm}. */
  int warm(byte[] key) {
    return readIfOpen(() -> Math.max(0, db.get(readOptions, key, NO_BUFFER)));
  }

  int warmRange(KvEngine.Range range, int maxBytes) {
    return readIfOpen(() -> {
      try (Slice end = new Slice(range.to());
          ReadOptions options = new ReadOptions().setIterateUpperBound(end);
          RocksIterator records = db.newIterator(options)) {
        byte[] firstByte = new byte[1]; // RocksDB returns the whole length
        int bytes = 0;
        for (records.seek(range.from()); records.isValid() && bytes < maxBytes; records.next()) {
          bytes += TYPICAL_KEY_BYTES + records.value(firstByte);
        }
        return bytes;
      }
    });
  }

  private interface Read {
    int bytes() throws RocksDBException;
  }

  private int readIfOpen(Read read) {
    if (!closing.readLock().tryLock()) {
      return 0;
    }
    try {
      return db.isOwningHandle() ? read.bytes() : 0;
    } catch (RocksDBException _) {
      return 0;
    } finally {
      closing.readLock().unlock();
    }
  }

  WriteOptions nextWriteOptions(boolean mayLog, long records, long bytes) throws RocksDBException {
    boolean isWorthLogging = mayLog && RocksDbLog.isWorthLogging(records, bytes);
    if (isWorthLogging && log.needsFlushFor(records)) {
      flush();
    }
    return log.takesNextWrite(isWorthLogging) ? logged : unlogged;
  }

  void flush() throws RocksDBException {
    db.flush(flushOptions);
    log.onFlushed();
    pollFlush();
  }

  /** Lets later writes go on during the flush, unless the previous flush is still running. */
  void flushAsync(Runnable onDurable) throws RocksDBException {
    if (isFlushing()) {
      flush();
    }
    db.flush(asyncFlushOptions);
    flushCallback = onDurable;
  }

  boolean isFlushing() throws RocksDBException {
    pollFlush();
    return flushCallback != null;
  }

  /** RocksDB counts a memtable as immutable until its table is in the synced manifest. */
  synchronized void pollFlush() throws RocksDBException {
    Runnable onDurable = flushCallback;
    if (onDurable != null && db.getLongProperty("rocksdb.num-immutable-mem-table") == 0) {
      onDurable.run();
      flushCallback = null;
    }
  }

  /**
   * Returns whether a stall cannot end before space is freed. After a compaction has filled the
   * disk, RocksDB starts none that does not fit, and reports only the resulting stall.
   */
  boolean lacksSpaceToCompact() throws RocksDBException {
    return db.getLongProperty("rocksdb.background-errors") > 0
        && db.getLongProperty("rocksdb.num-running-compactions") == 0
        && db.getLongProperty("rocksdb.num-running-flushes") == 0
        && !reclaimer.hasRoom();
  }

  void checkpoint(Path directory) throws RocksDBException {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(directory.toString());
    }
  }

  @Override
  public void close() {
    closing.writeLock().lock();
    try {
      while (!handles.isEmpty()) {
        handles.pop().close();
      }
    } catch (Exception e) {
      throw new EngineException("cannot close the database", e);
    } finally {
      closing.writeLock().unlock();
    }
  }

  /**
   * Returns the SST format options. Indexes and filters are kept in the block cache, so that its
   * limit covers them. Indexes are partitioned into single blocks, of which a read needs one.
   * Filters are not partitioned, because a read checks the filters of all level-0 files, and
   * partitions make that three times slower.
   */
  private BlockBasedTableConfig tableConfig(RocksDbResources resources) {
    return new BlockBasedTableConfig()
        .setBlockCache(resources.cache())
        .setFilterPolicy(register(new BloomFilter(BLOOM_BITS_PER_KEY, false)))
        // A record that does not fit starts a new block. Otherwise, reading the small records
        // before a large value, such as a slot's retry sessions, would also read that value.
        .setBlockSizeDeviation(99)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        // Delta encoding roughly halves the size of an index.
        .setIndexBlockRestartInterval(4)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinTopLevelIndexAndFilter(true)
        // Only some of a node's databases may pin, because hundreds would overfill the cache.
        .setPinL0FilterAndIndexBlocksInCache(resources.canPinLevel0());
  }

  /** Returns the defaults, with the option that has no setter in Java. */
  private Options baseOptions() {
    Properties properties = new Properties();
    // Blocks of deleted files would otherwise stay until the cache is full, so the memory of a
    // node with little data would grow for hours. The value is the one that RocksDB suggests.
    properties.setProperty("uncache_aggressiveness", "300");
    try (DBOptions database = new DBOptions();
        ColumnFamilyOptions family =
            requireNonNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties))) {
      return register(new Options(database, family));
    }
  }

  @SuppressWarnings("deprecation") // No other option limits flushes and compactions separately.
  private Options options(RocksDbResources resources, int staggerIndex) {
    long memtableBytes = resources.options().memtableBytesPerEngine();
    return baseOptions()
        .setEnv(resources.env())
        .setWriteBufferManager(resources.writeBufferManager())
        .setWriteBufferSize(memtableBytes)
        .setArenaBlockSize(MEMTABLE_BLOCK_BYTES)
        .setMaxWriteBufferNumber(3)
        // Most reads are for keys that are not in the memtable, and the filter saves searching it.
        .setMemtableWholeKeyFiltering(true)
        .setMemtablePrefixBloomSizeRatio(
            Math.min(0.05, (double) MEMTABLE_BLOOM_BYTES / memtableBytes))
        .setNumLevels(LEVELS)
        .setTableFormatConfig(tableConfig(resources))
        .setCompressionPerLevel(compression())
        .setLevel0FileNumCompactionTrigger(
            LEVEL_0_COMPACTION_TRIGGERS.get(staggerIndex % LEVEL_0_COMPACTION_TRIGGERS.size()))
        .setTargetFileSizeBase(TABLE_BYTES)
        .setTargetFileSizeMultiplier(2)
        .setMaxBytesForLevelBase(BASE_LEVEL_BYTES)
        // Given only their sum, RocksDB would take three quarters for compactions, and add threads.
        .setMaxBackgroundFlushes(resources.options().flushThreads())
        .setMaxBackgroundCompactions(resources.options().compactionThreads())
        .setMaxSubcompactions(resources.options().compactionThreads())
        .setMaxOpenFiles(MAX_OPEN_TABLES)
        .setMaxFileOpeningThreads(2)
        // Syncs in small steps: syncing a whole file at once would delay the Raft log's fsync.
        .setBytesPerSync(BYTES_PER_SYNC)
        .setWalBytesPerSync(BYTES_PER_SYNC)
        .setRateLimiter(resources.rateLimiter())
        // The slowdown trigger equals the stop trigger. With setNoSlowdown, RocksDB rejects the
        // writes that it would otherwise only slow down, so a lower slowdown trigger would just
        // stop writes earlier.
        .setLevel0SlowdownWritesTrigger(LEVEL_0_STOP)
        .setLevel0StopWritesTrigger(LEVEL_0_STOP)
        .setSoftPendingCompactionBytesLimit(MAX_PENDING_COMPACTION_BYTES)
        .setHardPendingCompactionBytesLimit(MAX_PENDING_COMPACTION_BYTES)
        // Only one thread writes.
        .setAllowConcurrentMemtableWrite(false)
        // A close must behave like a crash of the process.
        .setAvoidFlushDuringShutdown(true)
        // RocksDB would reserve a memtable's size on the disk for each of its log files.
        .setAllowFAllocate(false)
        .setManifestPreallocationSize(64L << 10)
        .setMaxManifestFileSize(8L << 20)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(256L << 10)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /**
   * Returns the compression of each level. The top two levels are uncompressed: they are rewritten
   * soon and hold at most about 500 MB, and compressing them would cost as much as writing them.
   */
  private static List<CompressionType> compression() {
    List<CompressionType> levels =
        new ArrayList<>(Collections.nCopies(LEVELS, CompressionType.LZ4_COMPRESSION));
    levels.set(0, CompressionType.NO_COMPRESSION);
    levels.set(1, CompressionType.NO_COMPRESSION);
    return levels;
  }

  private <T extends AutoCloseable> T register(T handle) {
    handles.push(handle);
    return handle;
  }
}
