package dev.flotilla.kv.engine;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;

/**
 * Resources shared by all RocksDB engines of a process, so that one limit covers the memory of many
 * nodes: the block cache, which also accounts for memtables, and the threads for flushes and
 * compactions. Close it after the last engine.
 */
public final class RocksDbResources implements AutoCloseable {

  /**
   * The sizes of the shared resources.
   *
   * @param cacheBytes the total memory for blocks, indexes, filters and memtables
   * @param memtableBytes the memory for the memtables of all engines. Above this limit, an engine
   *     that writes is flushed
   * @param memtableBytesPerEngine the size at which a single memtable is flushed
   */
  public record Options(
      long cacheBytes,
      long memtableBytes,
      long memtableBytesPerEngine,
      int flushThreads,
      int compactionThreads) {
    /** The defaults, with which nine nodes in one process use under 100 MB of RocksDB memory. */
    public static final Options DEFAULT =
        new Options(
            /* cacheBytes= */ 80L << 20,
            /* memtableBytes= */ 48L << 20,
            /* memtableBytesPerEngine= */ 8L << 20,
            /* flushThreads= */ 1,
            /* compactionThreads= */ 1);
  }

  /** The cache's high-priority fraction, where data blocks cannot evict indexes and filters. */
  private static final double INDEX_SHARE = 0.7;

  /** The minimum size of a cache shard, which must hold many filters of up to a megabyte each. */
  private static final long MIN_SHARD_BYTES = 8 << 20;

  private static final int MAX_SHARDS = 64;

  private static final long CACHE_BYTES_PER_PINNING_ENGINE = 12 << 20;

  /**
   * The {@link RocksDbKeyFilter}s may take the memory divided by this, and the cache has the rest.
   */
  private static final int KEY_FILTER_DIVISOR = 32;

  private static final long RATE_REFILL_MICROS = 5_000;

  static {
    RocksDB.loadLibrary();
  }

  private final Options options;
  private final @Nullable String bootId;
  private final Env env;
  private final Cache cache;
  private final WriteBufferManager writeBufferManager;
  private final RateLimiter rateLimiter =
      new RateLimiter(TableWriteRate.UNLIMITED_BYTES_PER_SECOND, RATE_REFILL_MICROS);
  final TableWriteRate writeRate =
      new TableWriteRate(rate -> rateLimiter().setBytesPerSecond(rate));

  /** The memory that is left for {@link RocksDbKeyFilter}s. */
  final Semaphore keyFilterUnits;

  /** One reclaimer for each open engine. */
  private final Set<RocksDbReclaimer> reclaimers = ConcurrentHashMap.newKeySet();

  /** Each node's share of the time for background work. */
  private final Set<DoubleSupplier> shares = ConcurrentHashMap.newKeySet();

  public RocksDbResources() {
    this(Options.DEFAULT);
  }

  public RocksDbResources(Options options) {
    this(options, /* bootId= */ null);
  }

  /** A {@code bootId}, which changes on each reboot, enables the {@link RocksDbLog}. */
  public RocksDbResources(Options options, @Nullable String bootId) {
    this.bootId = bootId;
    this.options = options;
    // The default Env belongs to the library and must not be closed.
    env = Env.getDefault();
    env.setBackgroundThreads(options.flushThreads(), Priority.HIGH);
    env.setBackgroundThreads(options.compactionThreads(), Priority.LOW);
    // Env.lowerThreadPoolCPUPriority goes too far: compactions would starve on a busy machine,
    // until RocksDB stalls the writes of all replicas simultaneously.

    long filterBytes = options.cacheBytes() / KEY_FILTER_DIVISOR;
    keyFilterUnits = new Semaphore(Math.toIntExact(filterBytes / RocksDbKeyFilter.UNIT_BYTES));
    cache =
        new LRUCache(options.cacheBytes() - filterBytes, shardBits(options), false, INDEX_SHARE);
    writeBufferManager = new WriteBufferManager(options.memtableBytes(), cache);
  }

  private static int shardBits(Options options) {
    long shards = Math.clamp(options.cacheBytes() / MIN_SHARD_BYTES, 1, MAX_SHARDS);
    return Long.numberOfTrailingZeros(Long.highestOneBit(shards));
  }

  /** Adjusts the {@link TableWriteRate}. Call it at that class's interval, or never. */
  public void adjustWriteRate() {
    boolean canYield =
        reclaimers.stream().anyMatch(RocksDbReclaimer::takeYield)
            && reclaimers.stream().noneMatch(RocksDbReclaimer::isBehind);
    writeRate.adjust(rateLimiter().getTotalBytesThrough(), canYield ? share() : 1);
  }

  private double share() {
    return shares.stream().mapToDouble(DoubleSupplier::getAsDouble).min().orElse(1);
  }

  /** Lets full compactions yield to a node's clients, until the result is closed. */
  public Closeable obey(DoubleSupplier backgroundShare) {
    shares.add(backgroundShare);
    return () -> shares.remove(backgroundShare);
  }

  /** Compacts each engine with enough deleted records, blocking. Call every few seconds. */
  public void reclaimSpace() {
    runEach(List.copyOf(reclaimers));
  }

  /**
   * Runs the compactions that {@link KvEngine#reclaimSpace} requested. Blocks, if there are any.
   */
  public void reclaimRequestedSpace() {
    runEach(reclaimers.stream().filter(RocksDbReclaimer::isCompactionRequested).toList());
  }

  /**
   * Runs all given reclaimers even if some fail, and then throws the first failure. Only one runs
   * at a time, because each counts on the free disk space.
   */
  private synchronized void runEach(List<RocksDbReclaimer> due) {
    List<RuntimeException> failures = new ArrayList<>();
    for (RocksDbReclaimer reclaimer : due) {
      try {
        reclaimer.run(share() < TableWriteRate.YIELDING_SHARE);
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
   * Returns whether another engine may pin its level-0 filters and indexes in the cache. Pinning
   * speeds up reads, but with hundreds of engines it would exceed the cache's limit.
   */
  boolean canPinLevel0() {
    return reclaimers.size() < options.cacheBytes() / CACHE_BYTES_PER_PINNING_ENGINE;
  }

  Options options() {
    return options;
  }

  @Nullable String bootId() {
    return bootId;
  }

  Env env() {
    return env;
  }

  Cache cache() {
    checkOpen();
    return cache;
  }

  RateLimiter rateLimiter() {
    checkOpen();
    return rateLimiter;
  }

  WriteBufferManager writeBufferManager() {
    checkOpen();
    return writeBufferManager;
  }

  /** RocksDB does not check native handles, so using a closed one would crash the process. */
  private void checkOpen() {
    if (!writeBufferManager.isOwningHandle()) {
      throw new IllegalStateException("the shared RocksDB resources are closed");
    }
  }

  @Override
  public void close() {
    writeBufferManager.close();
    cache.close();
    rateLimiter.close();
  }
}
