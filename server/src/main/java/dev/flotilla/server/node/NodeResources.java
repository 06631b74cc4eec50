package dev.flotilla.server.node;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.net.Network;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Resources that the nodes of one process share: event loops, and the state engines' memory and
 * threads. Close it after the last node.
 *
 * @param flushes runs the background flushes of the replicas' write-back caches
 * @param reclaims gives back the disk space of deleted records
 * @param bytesPerShare heap for each share of the write-back caches
 */
public record NodeResources(
    Network network,
    RocksDbResources engines,
    ExecutorService flushes,
    ExecutorService reclaims,
    long bytesPerShare)
    implements AutoCloseable {

  /** All write-back caches together get 1/HEAP_PART of the heap, as do all change histories. */
  private static final int HEAP_PART = 4;

  private static final int MIN_CACHE_BYTES = 256 << 10;
  private static final int MAX_CACHE_BYTES = 256 << 20;

  /**
   * @param nodes the nodes in this process. Each gets an event loop, up to the number of CPUs.
   *     Native libraries go to the first node's directory if the installation's cannot be used
   */
  public static NodeResources create(ClusterConfig config, List<ClusterConfig.Node> nodes)
      throws IOException {
    List<Path> folders = new ArrayList<>();
    String installed = System.getProperty("flotilla.native");
    if (installed != null) {
      folders.add(Path.of(installed));
    }
    folders.add(nodes.getFirst().directory().resolve("native"));
    // Netty unpacks its native transport there too, and falls back to NIO if that fails.
    System.setProperty("io.netty.native.workdir", RocksDbLibrary.load(folders).toString());
    int threads = Math.min(nodes.size(), Math.max(1, Runtime.getRuntime().availableProcessors()));
    List<ClusterConfig.Group> replicas =
        nodes.stream().flatMap(node -> config.groupsOf(node).stream()).toList();
    int shares = replicas.stream().mapToInt(NodeResources::shares).sum();
    RocksDbResources engines = new RocksDbResources();
    return new NodeResources(
        new Network(threads),
        engines,
        flushes(Math.max(1, replicas.size())),
        reclaims(engines),
        Runtime.getRuntime().maxMemory() / HEAP_PART / Math.max(1, shares));
  }

  /** Heap limit for a replica's write-back cache, and for its history of changes. */
  int cacheBytes(ClusterConfig.Group group) {
    return Math.clamp(shares(group) * bytesPerShare, MIN_CACHE_BYTES, MAX_CACHE_BYTES);
  }

  /**
   * Sharded groups get most of the memory: they have the most keys, and every write reads the
   * record that it replaces. The group {@code meta} is small and rarely written.
   */
  private static int shares(ClusterConfig.Group group) {
    return switch (group.kind()) {
      case KV -> 8;
      case MVCC -> group.isMeta() ? 0 : 1;
    };
  }

  /** A replica has at most one flush pending, so the queue has room for all of them. */
  private static ExecutorService flushes(int replicas) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(replicas),
        Thread.ofPlatform().daemon().name("state-writer").factory(),
        new ThreadPoolExecutor.DiscardPolicy()); // a replica that needs the flush runs it itself
  }

  private static ExecutorService reclaims(RocksDbResources engines) {
    ScheduledExecutorService thread =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("state-reclaimer").factory());
    var _ = thread.scheduleWithFixedDelay(engines::reclaimSpace, 1, 15, TimeUnit.SECONDS);
    var _ =
        thread.scheduleWithFixedDelay(
            engines::reclaimRequestedSpace, 0, 250, TimeUnit.MILLISECONDS);
    return thread;
  }

  @Override
  public void close() {
    network.close();
    flushes.close();
    reclaims.close();
    engines.close();
  }
}
