package dev.flotilla.server.node;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.LargeValues;
import dev.flotilla.kv.engine.LockMemory;
import dev.flotilla.kv.engine.ReadPool;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.kv.engine.TableWriteRate;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resources that the nodes of one process share: event loops, and the storage engines' memory and
 * threads. Must be closed after the last node has stopped.
 *
 * @param readers the threads of {@code reads}
 * @param flushes runs the background flushes of the write-back caches
 * @param reclaims reclaims the disk space of deleted records
 * @param largeValues the recently written large values, from which watch events get theirs
 * @param offHeap the memory of {@code largeValues}
 */
public record NodeResources(
    Network network,
    RocksDbResources engines,
    ReadPool reads,
    ExecutorService readers,
    ExecutorService flushes,
    ExecutorService reclaims,
    NodeMemory memory,
    CacheBudget caches,
    LargeValues largeValues,
    Arena offHeap,
    LockMemory locks)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeResources.class);

  /** The capacity that the flush queue reserves for replicas that are opened after startup. */
  private static final int MAX_ADDED_REPLICAS = 1_024;

  /** The number of parallel reads, which is about what a network disk needs for its full rate. */
  private static final int READ_THREADS = 32;

  private static final int MAX_QUEUED_READ_TASKS = 8_192;

  private static final int LOCKS_HEAP_DIVISOR = 16;

  /**
   * Creates the resources and loads RocksDB's native library. The library is extracted into the
   * first node's data directory if the installation's directory is unusable.
   *
   * @param nodes the nodes that run in this process
   */
  public static NodeResources create(ClusterConfig config, List<ClusterConfig.Node> nodes)
      throws IOException {
    return create(config, nodes, ProcessSize.current().poolBytes());
  }

  /** Creates the resources of nodes that share their heap with a balancer. */
  public static NodeResources createBesideBalancer(
      ClusterConfig config, List<ClusterConfig.Node> nodes) throws IOException {
    return create(config, nodes, ProcessSize.current().poolBytes() / 3 * 2);
  }

  private static NodeResources create(
      ClusterConfig config, List<ClusterConfig.Node> nodes, long poolBytes) throws IOException {
    List<Path> libraryDirectories = new ArrayList<>();
    String installed = System.getProperty("flotilla.native");
    if (installed != null) {
      libraryDirectories.add(Path.of(installed));
    }
    libraryDirectories.add(nodes.getFirst().directory().resolve("native"));
    RocksDbLibrary.load(libraryDirectories);
    ProcessSize size = ProcessSize.current();
    if (size.memoryBytes() > 0) {
      LOG.info("event=process-sized {} {}", size.describe(), size.describeNodes(nodes.size()));
    }
    ClusterConfig lastKnown = CurrentLayout.lastKnown(config, nodes).config();
    NodeMemory memory = new NodeMemory(poolBytes);
    CacheBudget caches = new CacheBudget(size.cacheBytes(), memory);
    int replicas = 0;
    for (ClusterConfig.Node node : nodes) {
      for (ClusterConfig.Group group : lastKnown.groupsOf(node)) {
        caches.register(node.id(), group);
        replicas++;
      }
    }
    RocksDbResources engines = new RocksDbResources(size.rocksDbOptions(), bootId());
    ExecutorService readers = startReaders();
    ReadPool reads =
        new ReadPool(
            readers,
            System::nanoTime,
            VoluntarySwitches.counter(),
            KvStateMachine.PREFETCHABLE_KEYS);
    reads.assumeSlowReads();
    @SuppressWarnings("MustBeClosedChecker") // close() does
    Arena offHeap = Arena.ofShared();
    return new NodeResources(
        new Network(size.eventLoops(nodes.size()), size.networkBufferBytes()),
        engines,
        reads,
        readers,
        flushes(size.flushThreads(), replicas + MAX_ADDED_REPLICAS),
        reclaims(engines, caches, nodes.getFirst().id()),
        memory,
        caches,
        largeValues(size, offHeap),
        offHeap,
        new LockMemory(size.heapBytes() / LOCKS_HEAP_DIVISOR));
  }

  /** Returns Linux's id of the current boot, or null on other systems. */
  private static @Nullable String bootId() {
    try {
      String id = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
      return id.matches("[0-9a-f-]{36}") ? id : null;
    } catch (IOException _) {
      return null;
    }
  }

  /** Starts the read pool's threads now, because an apply thread would wait for each start. */
  private static ExecutorService startReaders() {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            READ_THREADS,
            READ_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED_READ_TASKS),
            Thread.ofPlatform().daemon().name("state-reader").factory());
    threads.prestartAllCoreThreads();
    return threads;
  }

  /**
   * Creates the cache of large values. Those that were read are softly referenced, so that the
   * garbage collector can drop them under memory pressure.
   */
  private static LargeValues largeValues(ProcessSize size, Arena offHeap) {
    return new LargeValues(
        size.largeValuesBytes(),
        bytes -> offHeap.allocate(bytes).asByteBuffer(),
        value -> new SoftReference<>(value)::get);
  }

  /** Creates the flush executor, whose queue needs a place for each replica's only flush. */
  private static ExecutorService flushes(int threads, int replicas) {
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(replicas),
        Thread.ofPlatform().daemon().name("state-writer").factory(),
        // If the queue is full, the task is dropped. No flush is lost: a replica that needs the
        // flush to be finished performs it on its own thread.
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /**
   * Starts the threads that compact RocksDB, both when enough records have been deleted and when a
   * defragmentation was requested. The interval of the former depends on the node id, so that a
   * group's replicas rarely rewrite their files at the same time. Both block, so each has a thread,
   * and the quick tasks share another.
   */
  private static ExecutorService reclaims(RocksDbResources engines, CacheBudget caches, int node) {
    ScheduledExecutorService threads =
        Executors.newScheduledThreadPool(
            3, Thread.ofPlatform().daemon().name("state-reclaimer").factory());
    Tasks.PROCESS
        .named("reclaim-space")
        .repeat(
            threads,
            Duration.ofSeconds(1),
            Duration.ofSeconds(11 + node % 5),
            engines::reclaimSpace);
    Tasks.PROCESS
        .named("defragment")
        .repeat(threads, Duration.ZERO, Duration.ofMillis(250), engines::reclaimRequestedSpace);
    Tasks.PROCESS
        .named("table-write-rate")
        .repeat(threads, Duration.ZERO, TableWriteRate.INTERVAL, engines::adjustWriteRate);
    Tasks.PROCESS
        .named("lend-caches")
        .repeat(threads, Duration.ZERO, Duration.ofSeconds(1), caches::rebalance);
    return threads;
  }

  @Override
  public void close() {
    network.close();
    readers.close();
    flushes.close();
    reclaims.close();
    engines.close();
    offHeap.close();
  }
}
