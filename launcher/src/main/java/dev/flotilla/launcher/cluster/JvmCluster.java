package dev.flotilla.launcher.cluster;

import dev.flotilla.raft.FatalHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A local cluster that runs in this JVM, sharing event loops and RocksDB's memory budget. */
public final class JvmCluster {
  private static final Logger LOG = LoggerFactory.getLogger(JvmCluster.class);

  private static final long REMOVED_NODE_STOP_MILLIS = 1_000;

  private final ClusterConfig config;
  private final NodeResources shared;
  private final Map<String, NodeInstance> nodes;
  private final BalancerInstance balancer;

  private JvmCluster(
      ClusterConfig config,
      NodeResources shared,
      Map<String, NodeInstance> nodes,
      BalancerInstance balancer) {
    this.config = config;
    this.shared = shared;
    this.nodes = nodes;
    this.balancer = balancer;
  }

  /**
   * Starts the nodes and the balancer in parallel. If any of them fails to start, stops the others.
   *
   * @param chaos whether network partitions can be injected between the nodes
   */
  public static JvmCluster start(
      ClusterConfig config,
      boolean chaos,
      BalancerInstance.DashboardOptions dashboardOptions,
      FatalHandler fatalHandler)
      throws IOException {
    // Skip the nodes that have been removed, according to the layout in the data directories.
    List<ClusterConfig.Node> activeNodes = CurrentLayout.lastKnown(config).remainingNodes(config);
    NodeResources shared = NodeResources.createBesideBalancer(config, activeNodes);
    Map<String, NodeInstance> nodes = new ConcurrentHashMap<>();
    List<Future<?>> starts = new ArrayList<>();
    Future<BalancerInstance> balancer;
    // Use platform threads, because RocksDB's native calls would pin virtual threads.
    try (ExecutorService starters =
        Executors.newFixedThreadPool(
            Runtime.getRuntime().availableProcessors() + 1,
            Thread.ofPlatform().daemon().name("start-", 0).factory())) {
      balancer =
          starters.submit(() ->
              BalancerInstance.start(
                  ConfiguredBalancers.withDefaultName(config), dashboardOptions, shared.network()));
      for (ClusterConfig.Node node : activeNodes) {
        starts.add(
            starters.submit(() ->
                nodes.put(
                    node.name(), new NodeInstance(config, node, shared, chaos, fatalHandler))));
      }
    }
    try {
      for (Future<?> start : starts) {
        result(start);
      }
      return new JvmCluster(config, shared, nodes, result(balancer));
    } catch (IOException | RuntimeException | Error e) {
      nodes.values().forEach(node -> stopNode(node, 0));
      if (balancer.state() == Future.State.SUCCESS) {
        balancer.resultNow().close();
      }
      shared.close();
      throw e;
    }
  }

  /** Returns the result of a completed start task, or rethrows the task's exception. */
  private static <T> T result(Future<T> start) throws IOException {
    if (start.state() == Future.State.SUCCESS) {
      return start.resultNow();
    }
    switch (start.exceptionNow()) {
      case IOException io -> throw io;
      case RuntimeException runtime -> throw runtime;
      case Error error -> throw error;
      case Throwable other -> throw new IOException(other);
    }
  }

  /** Stops one node, if any, that the cluster has removed or refused, and returns the reason. */
  Optional<String> stopRemovedNode() {
    for (Map.Entry<String, NodeInstance> node : nodes.entrySet()) {
      if (node.getValue().stopRequested().isDone()) {
        nodes.remove(node.getKey());
        stopNode(node.getValue(), REMOVED_NODE_STOP_MILLIS);
        return Optional.of(node.getValue().stopRequested().join().message());
      }
    }
    return Optional.empty();
  }

  /** Returns whether the named node or balancer runs in this JVM. */
  boolean hosts(String name) {
    return name.equals(Supervisor.BALANCER) || nodes.containsKey(name);
  }

  /**
   * Stops the balancer, and then the nodes: those of one group sequentially, and different groups
   * in parallel.
   *
   * @return whether everything stopped cleanly within the timeout
   */
  public boolean stop(Duration timeout) {
    balancer.close();
    boolean clean =
        StopOrder.stopAll(
            config,
            timeout,
            (name, nodeTimeout) ->
                !nodes.containsKey(name) || stopNode(nodes.get(name), nodeTimeout.toMillis()));
    if (clean) {
      // After an unclean stop, nodes may still be using the shared resources.
      shared.close();
      nodes.clear(); // Frees the nodes' large caches.
    }
    return clean;
  }

  private static boolean stopNode(NodeInstance node, long timeoutMillis) {
    try {
      node.shutdown(timeoutMillis);
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.warn("event=stop-failed", e);
      return false;
    }
  }
}
