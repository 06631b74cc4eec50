package dev.flotilla.launcher.cluster;

import dev.flotilla.server.config.ClusterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Stops the nodes of a group sequentially, and different groups in parallel. A node that belongs to
 * several groups is stopped with the first of those groups.
 *
 * <p>Each group starts at a different position in its member list. Otherwise a group that consists
 * of the first members of other groups would lose all its members simultaneously.
 */
final class StopOrder {
  private StopOrder() {}

  interface NodeStopper {
    /** Stops a node, and returns whether it stopped cleanly within the timeout. */
    boolean stop(String node, Duration timeout) throws InterruptedException;
  }

  /**
   * Returns one sequence of node names per group, plus a sequence of the nodes that are in no
   * configured group. Every node is in exactly one sequence.
   */
  static List<List<String>> of(ClusterConfig config) {
    Set<Integer> assigned = new HashSet<>();
    List<List<String>> sequences = new ArrayList<>();
    for (ClusterConfig.Group group : config.groups()) {
      List<String> names =
          new ArrayList<>(
              group.nodes().stream().filter(assigned::add).map(config::nodeName).toList());
      Collections.rotate(names, -sequences.size());
      sequences.add(names);
    }
    sequences.add(
        config.nodes().stream()
            .filter(node -> assigned.add(node.id()))
            .map(ClusterConfig.Node::name)
            .toList());
    sequences.removeIf(List::isEmpty);
    return sequences;
  }

  /**
   * Stops all nodes, and returns whether all stopped cleanly. Each node gets an equal share of the
   * time left for its sequence.
   */
  static boolean stopAll(ClusterConfig config, Duration timeout, NodeStopper stopper) {
    long deadline = System.nanoTime() + timeout.toNanos();
    // Use platform threads, because RocksDB's native calls would pin virtual threads.
    ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().name("stop").factory());
    List<Future<Boolean>> sequences =
        of(config).stream()
            .map(names -> threads.submit(() -> stopAll(names, deadline, stopper)))
            .toList();
    threads.shutdown();
    try {
      return threads.awaitTermination(remainingTime(deadline).toNanos(), TimeUnit.NANOSECONDS)
          && sequences.stream()
              .allMatch(each -> each.state() == Future.State.SUCCESS && each.resultNow());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static boolean stopAll(List<String> sequence, long deadline, NodeStopper stopper)
      throws InterruptedException {
    boolean clean = true;
    for (int i = 0; i < sequence.size(); i++) {
      clean &=
          stopper.stop(sequence.get(i), remainingTime(deadline).dividedBy(sequence.size() - i));
    }
    return clean;
  }

  private static Duration remainingTime(long deadline) {
    return Duration.ofNanos(Math.max(1_000_000, deadline - System.nanoTime()));
  }
}
