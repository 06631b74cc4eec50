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

  private static final double MEMTABLE_BLOOM_RATIO = 0.05;

  private static final int LEVELS = 7;

  /**
   * Number of level-0 files that triggers a compaction into level 1. Twice the default: most of a
   * compaction's cost is level 1, and few reads reach RocksDB behind {@link WriteBackEngine}.
   */
  private static final int LEVEL_0_COMPACTION = 8;

  /** Number of level-0 files at which writes stop until a compaction ends. */
  private static final int LEVEL_0_STOP = 36;

  private static final long BYTES_PER_SYNC = 512 << 10;

  private static final long MAX_PENDING_COMPACTION_BYTES = 256L << 30;

  private final Deque<AutoCloseable> handles = new ArrayDeque<>();
  final RocksDB db;
  final ReadOptions readOptions;
  final WriteOptions writeOptions;
  final FlushOptions flushOptions;
  final RocksDbReclaimer reclaimer;

  private RocksDatabase(Path folder, boolean create, RocksDbResources resources)
      throws RocksDBException {
    boolean opened = false;
    try {
      Options options = options(resources).setCreateIfMissing(create).setErrorIfExists(create);
      db = opened(RocksDB.open(options, folder.toString()));
      readOptions = opened(new ReadOptions());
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

  static RocksDatabase create(Path folder, RocksDbResources resources) throws RocksDBException {
    return new RocksDatabase(folder, true, resources);
  }

  /**
   * Opens an existing database only. An empty database in place of a lost one would drop
   * acknowledged writes.
   */
  static RocksDatabase openExisting(Path folder, RocksDbResources resources)
      throws RocksDBException {
    return new RocksDatabase(folder, false, resources);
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

  private Options options(RocksDbResources resources) {
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(resources.cache())
            .setFilterPolicy(opened(new BloomFilter(BLOOM_BITS_PER_KEY, false)))
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    return opened(new Options())
        .setEnv(resources.env())
        .setWriteBufferManager(resources.writeBufferManager())
        .setWriteBufferSize(resources.options().memtableBytesPerEngine())
        .setMaxWriteBufferNumber(3)
        // Many reads are for sessions that do not exist; the filter saves a search in the memtable.
        .setMemtableWholeKeyFiltering(true)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
        .setNumLevels(LEVELS)
        .setTableFormatConfig(table)
        .setCompressionPerLevel(compression())
        .setLevel0FileNumCompactionTrigger(LEVEL_0_COMPACTION)
        .setTargetFileSizeBase(16L << 20)
        .setMaxBytesForLevelBase(64L << 20)
        .setMaxBackgroundJobs(
            resources.options().flushThreads() + resources.options().compactionThreads())
        .setMaxSubcompactions(resources.options().compactionThreads())
        .setMaxOpenFiles(256)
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
   * Levels 0 and 1 are rewritten soon and hold at most about 130 MB. Compressing them would cost as
   * much as writing them.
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
