package dev.flotilla.kv.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;

/**
 * Resources shared by all RocksDB engines of a process, so that one limit covers the memory of many
 * nodes: the block cache, which also accounts for memtables, and the threads for flushes and
 * compactions. Close it after the last engine.
 */
public final class RocksDbResources implements AutoCloseable {

  /**
   * @param cacheBytes for blocks, indexes, filters and memtables together
   * @param memtableBytes for the memtables of all engines; above it an engine that writes is
   *     flushed
   * @param memtableBytesPerEngine a memtable of this size is flushed
   */
  public record Options(
      long cacheBytes,
      long memtableBytes,
      long memtableBytesPerEngine,
      int flushThreads,
      int compactionThreads) {
    /** Nine nodes in one process use less than 100 MB of RocksDB memory. */
    public static final Options DEFAULT = new Options(80L << 20, 48L << 20, 8L << 20, 1, 1);
  }

  /** Blocks that are read once do not push indexes and filters out of this part of the cache. */
  private static final double INDEX_SHARE = 0.7;

  /** A shard must hold many filters, each of up to a megabyte. */
  private static final long MIN_SHARD_BYTES = 8 << 20;

  private static final int MAX_SHARDS = 64;

  private static final long CACHE_BYTES_PER_PINNING_ENGINE = 12 << 20;

  static {
    RocksDB.loadLibrary();
  }

  private final Options options;
  private final Env env;
  private final Cache cache;
  private final WriteBufferManager writeBufferManager;
  private final Set<RocksDbReclaimer> reclaimers = ConcurrentHashMap.newKeySet();

  public RocksDbResources() {
    this(Options.DEFAULT);
  }

  public RocksDbResources(Options options) {
    this.options = options;
    // The default Env belongs to the library and must not be closed.
    env = Env.getDefault();
    env.setBackgroundThreads(options.flushThreads(), Priority.HIGH);
    env.setBackgroundThreads(options.compactionThreads(), Priority.LOW);
    // Compactions keep the usual priority. With a lower one they would starve on a busy machine,
    // until RocksDB stops the writes of all replicas at once.
    cache = new LRUCache(options.cacheBytes(), shardBits(options), false, INDEX_SHARE);
    writeBufferManager = new WriteBufferManager(options.memtableBytes(), cache);
  }

  private static int shardBits(Options options) {
    long shards = Math.clamp(options.cacheBytes() / MIN_SHARD_BYTES, 1, MAX_SHARDS);
    return Long.numberOfTrailingZeros(Long.highestOneBit(shards));
  }

  /**
   * Gives back the disk space of deleted records, in each engine that has enough of them. Blocks.
   * Call it every few seconds.
   */
  public void reclaimSpace() {
    runEach(List.copyOf(reclaimers));
  }

  /**
   * Does the work that {@link KvEngine#reclaimSpace} has asked for. Blocks; cheap if there is none.
   */
  public void reclaimRequestedSpace() {
    runEach(reclaimers.stream().filter(RocksDbReclaimer::isRequested).toList());
  }

  /** An engine that fails does not keep the others from their turn. */
  private static void runEach(List<RocksDbReclaimer> due) {
    List<RuntimeException> failures = new ArrayList<>();
    for (RocksDbReclaimer reclaimer : due) {
      try {
        reclaimer.run();
      } catch (RuntimeException e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }

  Set<RocksDbReclaimer> reclaimers() {
    return reclaimers;
  }

  /**
   * Whether one more engine may pin the filters and indexes of its level 0 in the cache. That makes
   * reads faster, but those of hundreds of engines would exceed the cache's limit.
   */
  boolean hasRoomToPin() {
    return reclaimers.size() < options.cacheBytes() / CACHE_BYTES_PER_PINNING_ENGINE;
  }

  Options options() {
    return options;
  }

  Env env() {
    return env;
  }

  Cache cache() {
    return cache;
  }

  WriteBufferManager writeBufferManager() {
    return writeBufferManager;
  }

  @Override
  public void close() {
    writeBufferManager.close();
    cache.close();
  }
}
