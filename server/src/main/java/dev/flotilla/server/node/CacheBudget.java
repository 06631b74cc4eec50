package dev.flotilla.server.node;

import dev.flotilla.server.config.ClusterConfig;
import java.util.HashMap;
import java.util.Map;

/**
 * Divides a heap budget among the replicas of a process. Each replica uses its allocation twice:
 * for its write-back cache, and for its in-memory history of recent changes.
 *
 * <p>An allocation cannot shrink while its replica is open. The replicas that are known at startup
 * therefore share the whole budget, and replicas added later may overcommit it to 150%, each taking
 * at most a quarter of what remains. This class is thread-safe.
 */
public final class CacheBudget {
  private static final int MIN_BYTES = 256 << 10;
  private static final int MAX_BYTES = 256 << 20;

  private record Replica(int node, int group) {}

  private final long budgetBytes;
  private final Map<Replica, Integer> initialShares = new HashMap<>();
  private final Map<Replica, Integer> lateAllocations = new HashMap<>();
  private int totalInitialShares;

  CacheBudget(long budgetBytes) {
    this.budgetBytes = budgetBytes;
  }

  /** Registers a replica that is known at startup. Must be called before any replica is opened. */
  synchronized void register(int node, ClusterConfig.Group group) {
    initialShares.put(new Replica(node, group.id()), shares(group));
    totalInitialShares += shares(group);
  }

  /**
   * Returns the allocation in bytes for a replica that is being opened. Repeated calls return the
   * same value.
   */
  synchronized int allocate(int node, ClusterConfig.Group group) {
    Replica replica = new Replica(node, group.id());
    if (initialShares.containsKey(replica)) {
      return initialBytes(shares(group));
    }
    if (!lateAllocations.containsKey(replica)) {
      long allocated =
          initialShares.values().stream().mapToLong(this::initialBytes).sum()
              + lateAllocations.values().stream().mapToLong(Integer::longValue).sum();
      long fairShare =
          budgetBytes * shares(group) / Math.max(1, totalInitialShares + shares(group));
      long quarter = (budgetBytes + budgetBytes / 2 - allocated) / 4;
      lateAllocations.put(replica, Math.clamp(Math.min(fairShare, quarter), MIN_BYTES, MAX_BYTES));
    }
    return lateAllocations.getOrDefault(replica, MIN_BYTES);
  }

  /** Releases the allocation of a deleted replica. */
  synchronized void release(int node, int group) {
    initialShares.remove(new Replica(node, group));
    lateAllocations.remove(new Replica(node, group));
  }

  private int initialBytes(int shares) {
    return Math.clamp(budgetBytes * shares / Math.max(1, totalInitialShares), MIN_BYTES, MAX_BYTES);
  }

  /**
   * Returns a group's weight. {@code KV} groups, which own the slots, get more memory than the
   * {@code MVCC} groups behind the etcd API, because they have the most keys and every write reads
   * the record that it replaces. The metadata group is small and rarely written.
   */
  private static int shares(ClusterConfig.Group group) {
    return switch (group.kind()) {
      case KV -> 8;
      case MVCC -> group.isMeta() ? 0 : 1;
    };
  }
}
