package dev.flotilla.server.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.raft.env.NodeMemory;
import java.lang.management.ManagementFactory;
import java.util.Properties;

/**
 * Derives cache sizes and thread counts from the memory and cores available to the process. The
 * start script sizes the JVM from the {@code memory} setting, and this class divides what remains.
 *
 * @param memoryBytes the {@code memory} setting, or 0 if there is none, in which case small
 *     defaults apply
 * @param source a description of where that setting came from
 * @param heapBytes the actual heap limit, which {@code FLOTILLA_JAVA_OPTS} may have changed
 * @param directBytes the actual direct memory limit, for network buffers
 * @param cacheBytes the total heap for the write-back caches, in which replicas buffer writes
 *     before RocksDB. The replicas' in-memory histories of recent changes, which serve watches, get
 *     the same amount
 */
public record ProcessSize(
    long memoryBytes, String source, long heapBytes, long directBytes, long cacheBytes, int cores) {
  private static final long MIB = 1 << 20;

  /** The JVM's fixed overhead: classes, compiled code, stacks and native libraries. */
  private static final long JVM_OVERHEAD_BYTES = 200 * MIB;

  /** The garbage collector's native overhead is estimated as the heap size divided by this. */
  private static final int GC_OVERHEAD_DIVISOR = 16;

  /** The caches get the heap size divided by this, unless the start script sets a lower limit. */
  private static final int CACHE_HEAP_DIVISOR = 4;

  /**
   * The heap that the caches must leave for the young generation, Raft log entries and everything
   * else. With less, the old generation overflows and every collection is a full GC.
   */
  private static final long RESERVED_HEAP_BYTES = 96 * MIB;

  /** The heap of an idle process without replicas: mostly classes, descriptors and metrics. */
  private static final long BASE_HEAP_BYTES = 12 * MIB;

  /** The least of the network's two limits, and of the working memory: a few largest messages. */
  private static final long MIN_BUFFER_BYTES = 16 * MIB;

  /** Each thread that applies entries may hold a few copies of a large value. */
  private static final long HEAP_BYTES_PER_APPLY_THREAD = 32 * MIB;

  private static final long MIN_CACHE_BYTES = 8 * MIB;

  private static final long MAX_LARGE_VALUES_BYTES = 128 * MIB;

  private static final long MIN_ENGINE_BYTES = 48 * MIB;
  private static final long MAX_MEMTABLE_BYTES = 2_048 * MIB;

  /** Returns the sizes of this JVM. */
  public static ProcessSize current() {
    Properties properties = System.getProperties();
    long heap = Runtime.getRuntime().maxMemory();
    String caches = properties.getProperty("flotilla.memory.caches");
    long memory = Long.parseLong(properties.getProperty("flotilla.memory", "0")) * MIB;
    return new ProcessSize(
        memory,
        properties.getProperty("flotilla.memory.source", ""),
        heap,
        memory == 0 ? 0 : directLimit(heap),
        Math.min(cacheBytes(heap), caches == null ? heap : Long.parseLong(caches) * MIB),
        Runtime.getRuntime().availableProcessors());
  }

  private static long directLimit(long heapBytes) {
    long bytes =
        Long.parseLong(
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption("MaxDirectMemorySize")
                .getValue());
    return bytes == 0 ? heapBytes : bytes;
  }

  /** Returns the heap budget of the write-back caches. The change histories use the same amount. */
  static long cacheBytes(long heapBytes) {
    return Math.min(
        heapBytes / CACHE_HEAP_DIVISOR,
        Math.max(MIN_CACHE_BYTES, (heapBytes - RESERVED_HEAP_BYTES) / 2));
  }

  /** Returns the size of the pool, {@link NodeMemory}. */
  long poolBytes() {
    return heapBytes - heapBytesOutsidePool();
  }

  /**
   * Adds up the rest of a node's heap. Partial messages are in direct memory, and the garbage
   * collector may drop the large values that were read last.
   */
  long heapBytesOutsidePool() {
    // An estimate of the copies that exist while entries are written and applied, queries are
    // answered, or the log is read at startup.
    long workingBytes = Math.max(MIN_BUFFER_BYTES, heapBytes / 12);
    long unreadReplyBytes = networkBufferBytes();
    return BASE_HEAP_BYTES + workingBytes + unreadReplyBytes + NodeMemory.OVERDRAFT_BYTES;
  }

  /**
   * Returns the limit of unread replies, and also that of partially received requests. Both may be
   * in direct memory, of which they leave half to the log's buffer and the peers' connections.
   */
  long networkBufferBytes() {
    long bytes = directBytes == 0 ? heapBytes / 8 : Math.min(heapBytes / 8, directBytes / 4);
    return Math.max(MIN_BUFFER_BYTES, bytes);
  }

  /** Returns the memory outside the heap for the large values that watches read. */
  long largeValuesBytes() {
    return Math.min(memoryBytes == 0 ? heapBytes / 8 : memoryBytes / 32, MAX_LARGE_VALUES_BYTES);
  }

  /**
   * Returns the RocksDB options. RocksDB's cache gets three quarters of the memory that the JVM
   * leaves. The remainder covers what the cache does not account for: allocator overhead,
   * compaction buffers and the large values that watches read.
   */
  RocksDbResources.Options rocksDbOptions() {
    if (memoryBytes == 0) {
      return RocksDbResources.Options.DEFAULT;
    }
    long remaining =
        memoryBytes
            - heapBytes
            - heapBytes / GC_OVERHEAD_DIVISOR
            - directBytes
            - JVM_OVERHEAD_BYTES;
    long cache = Math.max(MIN_ENGINE_BYTES, remaining / 4 * 3);
    return new RocksDbResources.Options(
        cache,
        Math.min(cache / 2, MAX_MEMTABLE_BYTES),
        // Each Raft log compaction flushes the memtable. A memtable should hold all writes between
        // two of them, so that those become one SST file.
        Math.clamp(cache / 4, 8 * MIB, 64 * MIB),
        flushThreads(),
        Math.clamp(cores / 4, 1, 8));
  }

  /** Returns the number of threads that flush the write-back caches, and also RocksDB's. */
  int flushThreads() {
    return memoryBytes == 0 ? 1 : Math.clamp(cores / 4, 1, 4);
  }

  /**
   * Returns the maximum number of threads that apply entries to a node's state machines. Most of
   * the threads start only when others are blocked on the disk.
   */
  int applyThreads() {
    return memoryBytes == 0
        ? 2
        : Math.clamp(Math.min(cores, heapBytes / HEAP_BYTES_PER_APPLY_THREAD), 4, 32);
  }

  /** Returns the number of event loops: one per node, or possibly several for a single node. */
  int eventLoops(int nodes) {
    return Math.clamp(Math.max(nodes, memoryBytes == 0 ? 1 : Math.min(cores / 4, 4)), 1, cores);
  }

  /** Describes the JVM's sizing, for logging. */
  public String describe() {
    return "memory=%s source=\"%s\" cores=%d heap=%s collector=%s direct=%s"
        .formatted(
            formatMebibytes(memoryBytes),
            source,
            cores,
            formatMebibytes(heapBytes),
            System.getProperty("flotilla.memory.collector", "unknown"),
            formatMebibytes(directBytes));
  }

  /**
   * Describes RocksDB's memory and the thread counts, for logging. Each node has its own apply
   * threads, and shares the others.
   */
  String describeNodes(int nodes) {
    RocksDbResources.Options engines = rocksDbOptions();
    return "rocksdb=%s memtables=%s event-loops=%d apply-threads=%d flush-threads=%d compaction-threads=%d"
        .formatted(
            formatMebibytes(engines.cacheBytes()),
            formatMebibytes(engines.memtableBytes()),
            eventLoops(nodes),
            nodes * applyThreads(),
            engines.flushThreads(),
            engines.compactionThreads());
  }

  private static String formatMebibytes(long bytes) {
    return bytes / MIB + "MiB";
  }
}
