package dev.flotilla.server.node;

import dev.flotilla.kv.engine.RocksDbResources;
import java.util.Properties;

/**
 * What a process may use of its machine. The start script reads the setting {@code memory} and
 * sizes the JVM, which cannot size itself; everything else follows here from what is left.
 *
 * @param memoryBytes the setting {@code memory}; 0 if the process has none, and stays small
 * @param source where that number comes from, in words
 * @param heapBytes the real limit, which {@code FLOTILLA_JAVA_OPTS} may have changed
 * @param directBytes the limit of the network's buffers
 * @param cacheBytes the heap for all write-back caches together, and again for all change histories
 */
public record ProcessSize(
    long memoryBytes, String source, long heapBytes, long directBytes, long cacheBytes, int cores) {
  private static final long MIB = 1 << 20;

  /** Classes, compiled code, stacks and native libraries. */
  private static final long JVM_BYTES = 200 * MIB;

  /** The collector's tables grow with the heap. */
  private static final int HEAP_OVERHEAD_PART = 16;

  /** The caches' part of the heap, unless the start script gives them less. */
  private static final int CACHE_PART = 4;

  /**
   * The caches leave at least this much heap for the young generation, the log's entries and the
   * process itself. Otherwise the old generation overflows, and every collection is a full one.
   */
  private static final long UNCACHED_HEAP_BYTES = 96 * MIB;

  private static final long MIN_CACHE_BYTES = 8 * MIB;

  private static final long MIN_ENGINE_BYTES = 48 * MIB;
  private static final long MAX_MEMTABLE_BYTES = 2_048 * MIB;

  /** Of this JVM. */
  public static ProcessSize current() {
    Properties properties = System.getProperties();
    long heap = Runtime.getRuntime().maxMemory();
    String caches = properties.getProperty("flotilla.memory.caches");
    return new ProcessSize(
        Long.parseLong(properties.getProperty("flotilla.memory", "0")) * MIB,
        properties.getProperty("flotilla.memory.source", ""),
        heap,
        Long.parseLong(properties.getProperty("flotilla.memory.direct", "0")) * MIB,
        Math.min(cacheBytes(heap), caches == null ? heap : Long.parseLong(caches) * MIB),
        Runtime.getRuntime().availableProcessors());
  }

  /** Returns the heap of the write-back caches. The change histories take as much again. */
  static long cacheBytes(long heapBytes) {
    return Math.min(
        heapBytes / CACHE_PART, Math.max(MIN_CACHE_BYTES, (heapBytes - UNCACHED_HEAP_BYTES) / 2));
  }

  /**
   * RocksDB gets three quarters of what the JVM leaves. The last quarter is for what its cache does
   * not count: the allocator's waste, and the buffers of compactions.
   */
  RocksDbResources.Options engines() {
    if (memoryBytes == 0) {
      return RocksDbResources.Options.DEFAULT;
    }
    long left = memoryBytes - heapBytes - heapBytes / HEAP_OVERHEAD_PART - directBytes - JVM_BYTES;
    long cache = Math.max(MIN_ENGINE_BYTES, left / 4 * 3);
    return new RocksDbResources.Options(
        cache,
        Math.min(cache / 2, MAX_MEMTABLE_BYTES),
        // Room for what arrives between two compactions of the log, so that it becomes one table.
        Math.clamp(cache / 4, 8 * MIB, 64 * MIB),
        flushThreads(),
        Math.clamp(cores / 4, 1, 8));
  }

  /** Threads that write the write-back caches into RocksDB, and as many that flush RocksDB. */
  int flushThreads() {
    return memoryBytes == 0 ? 1 : Math.clamp(cores / 4, 1, 4);
  }

  /** Threads for a node's state machines. Most start only while others wait for the disk. */
  int applyThreads() {
    return memoryBytes == 0 ? 2 : Math.clamp(cores, 4, 32);
  }

  /** Nodes that share a process get an event loop each; a node on its own may get several. */
  int eventLoops(int nodes) {
    return Math.clamp(Math.max(nodes, memoryBytes == 0 ? 1 : Math.min(cores / 4, 4)), 1, cores);
  }

  /** The JVM's part, for the log. */
  public String describe() {
    return "memory=%s source=\"%s\" cores=%d heap=%s collector=%s direct=%s"
        .formatted(
            mebibytes(memoryBytes),
            source,
            cores,
            mebibytes(heapBytes),
            System.getProperty("flotilla.memory.collector", "unknown"),
            mebibytes(directBytes));
  }

  /** A node's part, for the log. */
  String describeNode() {
    RocksDbResources.Options engines = engines();
    return "rocksdb=%s memtables=%s event-loops=%d apply-threads=%d flush-threads=%d compaction-threads=%d"
        .formatted(
            mebibytes(engines.cacheBytes()),
            mebibytes(engines.memtableBytes()),
            eventLoops(1),
            applyThreads(),
            engines.flushThreads(),
            engines.compactionThreads());
  }

  private static String mebibytes(long bytes) {
    return bytes / MIB + "MiB";
  }
}
