package dev.flotilla.server.node;

import dev.flotilla.kv.LargeValues;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.net.Network;
import dev.flotilla.proto.task.Tasks;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import java.io.IOException;
import java.lang.ref.SoftReference;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resources that the nodes of one process share: event loops, and the state engines' memory and
 * threads. Close it after the last node.
 *
 * @param flushes runs the background flushes of the replicas' write-back caches
 * @param reclaims gives back the disk space of deleted records
 * @param caches the heap for the write-back caches
 * @param largeValues the heap for the large values that watchers have yet to read
 */
public record NodeResources(
    Network network,
    RocksDbResources engines,
    ExecutorService flushes,
    ExecutorService reclaims,
    CacheBudget caches,
    LargeValues largeValues)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeResources.class);

  private static final int MAX_LATER_REPLICAS = 1_024;
  private static final int LARGE_VALUES_PART = 8;
  private static final long MAX_LARGE_VALUES_BYTES = 128 << 20;

  /**
   * @param nodes the nodes in this process. Native libraries go to the first node's directory if
   *     the installation's cannot be used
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
    ProcessSize size = ProcessSize.current();
    if (size.memoryBytes() > 0) {
      LOG.info("event=process-sized {} {}", size.describe(), size.describeNode());
    }
    ClusterConfig known = CurrentLayout.lastKnown(config, nodes).config();
    CacheBudget caches = new CacheBudget(size.cacheBytes());
    int replicas = 0;
    for (ClusterConfig.Node node : nodes) {
      for (ClusterConfig.Group group : known.groupsOf(node)) {
        caches.plan(node.id(), group);
        replicas++;
      }
    }
    RocksDbResources engines = new RocksDbResources(size.engines());
    return new NodeResources(
        new Network(size.eventLoops(nodes.size())),
        engines,
        flushes(size.flushThreads(), replicas + MAX_LATER_REPLICAS),
        reclaims(engines, nodes.getFirst().id()),
        caches,
        largeValues(size));
  }

  /** They give way when the heap runs out, because a watcher can recover from a gap. */
  private static LargeValues largeValues(ProcessSize size) {
    return new LargeValues(
        Math.min(size.heapBytes() / LARGE_VALUES_PART, MAX_LARGE_VALUES_BYTES),
        value -> new SoftReference<>(value)::get);
  }

  /** A replica has at most one flush pending, so the queue has room for all of them. */
  private static ExecutorService flushes(int threads, int replicas) {
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(replicas),
        Thread.ofPlatform().daemon().name("state-writer").factory(),
        new ThreadPoolExecutor.DiscardPolicy()); // a replica that needs the flush runs it itself
  }

  /** Nodes differ in their interval, so that a group's replicas rarely rewrite files at once. */
  private static ExecutorService reclaims(RocksDbResources engines, int node) {
    ScheduledExecutorService thread =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("state-reclaimer").factory());
    Tasks.PROCESS
        .named("reclaim-space")
        .repeat(
            thread,
            Duration.ofSeconds(1),
            Duration.ofSeconds(11 + node % 5),
            engines::reclaimSpace);
    Tasks.PROCESS
        .named("defragment")
        .repeat(thread, Duration.ZERO, Duration.ofMillis(250), engines::reclaimRequestedSpace);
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
