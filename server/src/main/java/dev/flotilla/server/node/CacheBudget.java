package dev.flotilla.server.node;

import dev.flotilla.server.config.ClusterConfig;
import java.util.HashMap;
import java.util.Map;

/**
 * Divides heap among the replicas of a process, each of which takes its part once for its
 * write-back cache and once for its history of changes. A part cannot shrink while its replica is
 * open. So the replicas that are known at the start share the budget, and each later one gets at
 * most a quarter of what is left of one and a half times the budget. Thread-safe.
 */
public final class CacheBudget {
  private static final int MIN_BYTES = 256 << 10;
  private static final int MAX_BYTES = 256 << 20;

  private record Replica(int node, int group) {}

  private final long budgetBytes;
  private final Map<Replica, Integer> planned = new HashMap<>();
  private final Map<Replica, Integer> later = new HashMap<>();
  private int plannedShares;

  CacheBudget(long budgetBytes) {
    this.budgetBytes = budgetBytes;
  }

  /** Announces a replica, before the first one is opened. */
  synchronized void plan(int node, ClusterConfig.Group group) {
    planned.put(new Replica(node, group.id()), shares(group));
    plannedShares += shares(group);
  }

  /** The part of a replica that is being opened. Asking again gives the same part. */
  synchronized int take(int node, ClusterConfig.Group group) {
    Replica replica = new Replica(node, group.id());
    if (planned.containsKey(replica)) {
      return plannedBytes(shares(group));
    }
    if (!later.containsKey(replica)) {
      long taken =
          planned.values().stream().mapToLong(this::plannedBytes).sum()
              + later.values().stream().mapToLong(Integer::longValue).sum();
      long fair = budgetBytes * shares(group) / Math.max(1, plannedShares + shares(group));
      long quarter = (budgetBytes + budgetBytes / 2 - taken) / 4;
      later.put(replica, Math.clamp(Math.min(fair, quarter), MIN_BYTES, MAX_BYTES));
    }
    return later.getOrDefault(replica, MIN_BYTES);
  }

  /** The replica is deleted. */
  synchronized void release(int node, int group) {
    planned.remove(new Replica(node, group));
    later.remove(new Replica(node, group));
  }

  private int plannedBytes(int shares) {
    return Math.clamp(budgetBytes * shares / Math.max(1, plannedShares), MIN_BYTES, MAX_BYTES);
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
}
