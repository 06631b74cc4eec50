package dev.flotilla.kv.engine;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Checkpoint;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB with its native objects. They are closed in reverse order of creation; any other
 * order crashes the process.
 *
 * <p>RocksDB's own write-ahead log is off, because the Raft log replaces it. There is only one
 * column family, so that a flush writes data and applied index together (H36). Several column
 * families are flushed at different times, and a crash would leave them at different positions.
 */
final class RocksDatabase implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;

  /**
   * A memtable allocates its filter and its first block at once, so both are small: a node may have
   * hundreds of memtables.
   */
  private static final int MEMTABLE_BLOOM_BYTES = 128 << 10;

  private static final int MEMTABLE_BLOCK_BYTES = 64 << 10;

  private static final int LEVELS = 7;

  /**
   * By the replica's turn, the number of level-0 files that starts a compaction. The replicas of a
   * group flush at the same points of their log, so with one number all would compact at once.
   * These have no common divisor. They are three times the default, because a compaction rewrites
   * the next level however little it brings.
   */
  private static final List<Integer> LEVEL_0_COMPACTION = List.of(13, 11, 16, 9, 17);

  /** Number of level-0 files at which writes stop until a compaction ends. */
  private static final int LEVEL_0_STOP = 48;

  /** Largest size of the level below level 0; about what level 0 brings in one compaction. */
  private static final long BASE_LEVEL_BYTES = 256L << 20;

  /** Size of a table in the upper two levels. It doubles with each further one. */
  private static final long TABLE_BYTES = 16L << 20;

  /** Enough for a group of more than 100 GB. Opening a table again costs several reads. */
  private static final int MAX_OPEN_TABLES = 4_096;

  private static final long BYTES_PER_SYNC = 512 << 10;

  private static final long MAX_PENDING_COMPACTION_BYTES = 256L << 30;

  /** A multi-get stops when its values exceed this size. */
  static final int MULTI_GET_BYTES = 512 << 10;

  private final Deque<AutoCloseable> handles = new ArrayDeque<>();
  final RocksDB db;
  final ReadOptions readOptions;
  final ReadOptions multiGetOptions;
  final WriteOptions writeOptions;
  final FlushOptions flushOptions;
  final RocksDbReclaimer reclaimer;

  private RocksDatabase(Path folder, boolean create, RocksDbResources resources, int turn)
      throws RocksDBException {
    boolean opened = false;
    try {
      Options options =
          options(resources, turn).setCreateIfMissing(create).setErrorIfExists(create);
      db = opened(RocksDB.open(options, folder.toString()));
      readOptions = opened(new ReadOptions());
      multiGetOptions = opened(new ReadOptions()).setValueSizeSoftLimit(MULTI_GET_BYTES);
      // Writes must not block inside RocksDB: after a flush failed because the disk is full, a
      // blocked write would wait forever and prevent the next flush.
      writeOptions = opened(new WriteOptions()).setDisableWAL(true).setNoSlowdown(true);
      flushOptions = opened(new FlushOptions()).setWaitForFlush(true).setAllowWriteStall(true);
      reclaimer = opened(new RocksDbReclaimer(db, folder));
      resources.reclaimers().add(reclaimer);
      handles.push(() -> resources.reclaimers().remove(reclaimer));
      opened = true;
    } finally {
      if (!opened) {
        close();
      }
    }
  }

  static RocksDatabase create(Path folder, RocksDbResources resources, int turn)
      throws RocksDBException {
    return new RocksDatabase(folder, true, resources, turn);
  }

  /**
   * Opens an existing database only. An empty database in place of a lost one would drop
   * acknowledged writes.
   */
  static RocksDatabase openExisting(Path folder, RocksDbResources resources, int turn)
      throws RocksDBException {
    return new RocksDatabase(folder, false, resources, turn);
  }

  void checkpoint(Path folder) throws RocksDBException {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(folder.toString());
    }
  }

  @Override
  public void close() {
    while (!handles.isEmpty()) {
      try {
        handles.pop().close();
      } catch (Exception e) {
        throw new EngineException("cannot close the database", e);
      }
    }
  }

  /**
   * Indexes and filters are in the cache, so that its limit covers them. An index comes in
   * partitions of one block, of which a read needs one. Filters are whole: a read asks those of all
   * tables in level 0, and partitions made that three times as slow.
   */
  private BlockBasedTableConfig tables(RocksDbResources resources) {
    return new BlockBasedTableConfig()
        .setBlockCache(resources.cache())
        .setFilterPolicy(opened(new BloomFilter(BLOOM_BITS_PER_KEY, false)))
        // A record that does not fit begins a new block. Otherwise a large value would be read with
        // the small records before it, such as the sessions of its slot.
        .setBlockSizeDeviation(99)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        // Stores differences, which makes an index about half as large.
        .setIndexBlockRestartInterval(4)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinTopLevelIndexAndFilter(true)
        .setPinL0FilterAndIndexBlocksInCache(resources.hasRoomToPin());
  }

  private Options options(RocksDbResources resources, int turn) {
    long memtableBytes = resources.options().memtableBytesPerEngine();
    return opened(new Options())
        .setEnv(resources.env())
        .setWriteBufferManager(resources.writeBufferManager())
        .setWriteBufferSize(memtableBytes)
        .setArenaBlockSize(MEMTABLE_BLOCK_BYTES)
        .setMaxWriteBufferNumber(3)
        // Most reads are for keys that it does not have; the filter saves a search in the memtable.
        .setMemtableWholeKeyFiltering(true)
        .setMemtablePrefixBloomSizeRatio(
            Math.min(0.05, (double) MEMTABLE_BLOOM_BYTES / memtableBytes))
        .setNumLevels(LEVELS)
        .setTableFormatConfig(tables(resources))
        .setCompressionPerLevel(compression())
        .setLevel0FileNumCompactionTrigger(LEVEL_0_COMPACTION.get(turn % LEVEL_0_COMPACTION.size()))
        .setTargetFileSizeBase(TABLE_BYTES)
        .setTargetFileSizeMultiplier(2)
        .setMaxBytesForLevelBase(BASE_LEVEL_BYTES)
        .setMaxBackgroundJobs(
            resources.options().flushThreads() + resources.options().compactionThreads())
        .setMaxSubcompactions(resources.options().compactionThreads())
        .setMaxOpenFiles(MAX_OPEN_TABLES)
        .setMaxFileOpeningThreads(2)
        // Syncs in small steps: syncing a whole file at once would delay the Raft log's fsync.
        .setBytesPerSync(BYTES_PER_SYNC)
        // No slowdown before the stop: with setNoSlowdown, delayed writes would be refused.
        .setLevel0SlowdownWritesTrigger(LEVEL_0_STOP)
        .setLevel0StopWritesTrigger(LEVEL_0_STOP)
        .setSoftPendingCompactionBytesLimit(MAX_PENDING_COMPACTION_BYTES)
        .setHardPendingCompactionBytesLimit(MAX_PENDING_COMPACTION_BYTES)
        // Only one thread writes.
        .setAllowConcurrentMemtableWrite(false)
        // A close must behave like a crash: only flush() makes writes durable.
        .setAvoidFlushDuringShutdown(true)
        .setManifestPreallocationSize(64L << 10)
        .setMaxManifestFileSize(8L << 20)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(256L << 10)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /**
   * The upper two levels are rewritten soon and hold about 500 MB at most. Compressing them would
   * cost as much as writing them.
   */
  private static List<CompressionType> compression() {
    List<CompressionType> levels =
        new ArrayList<>(Collections.nCopies(LEVELS, CompressionType.LZ4_COMPRESSION));
    levels.set(0, CompressionType.NO_COMPRESSION);
    levels.set(1, CompressionType.NO_COMPRESSION);
    return levels;
  }

  private <T extends AutoCloseable> T opened(T handle) {
    handles.push(handle);
    return handle;
  }
}
