package dev.flotilla.server.node;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.kv.KvMemory;
import dev.flotilla.kv.engine.CachePool;
import dev.flotilla.kv.engine.CacheShare;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import dev.flotilla.server.config.ClusterConfig;
import java.io.Closeable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Divides a heap budget among the replicas of a process, and counts them in the resident accounts
 * of its {@link NodeMemory}. A replica's <i>allocation</i> determines the sizes of its write-back
 * cache and of its {@linkplain KvMemory tables}, which take about three times as much together.
 *
 * <p>An allocation cannot shrink while its replica is open. The replicas that are known at startup
 * therefore share the whole budget, or as much of it as the pool holds. Replicas added later may
 * overcommit it to 150%, each taking at most a quarter of what remains.
 *
 * <p>The write-back caches of the initial replicas form a {@link CachePool}, in which they lend
 * each other memory. A later replica joins it if a deleted one has left room. This class is
 * thread-safe.
 */
public final class CacheBudget {
  /** The heap of an open replica without its caches, most of it in tables by slot. */
  private static final int REPLICA_BYTES = 280 << 10;

  private static final int MIN_BYTES = 256 << 10;

  /** The least allocation where the pool does not hold {@link #MIN_BYTES} for each replica. */
  private static final int CROWDED_MIN_BYTES = 32 << 10;

  private static final int MAX_BYTES = 256 << 20;

  /** What later replicas leave, so that sixteen more fit with the least allocation. */
  private static final int SPARE_BYTES = 16 * (REPLICA_BYTES + 4 * CROWDED_MIN_BYTES);

  private record Replica(int node, int group) {}

  private record Allocation(GroupKind kind, int bytes) {
    long heapBytes() {
      return WriteBackEngine.heapBytes(writeBackBytes())
          + (kind == GroupKind.KV ? KvMemory.of(bytes).bytes() : 0);
    }

    /**
     * Returns the size of the write-back cache. The history of a {@code KV} replica rounds the
     * allocation down to a power of two, and the cache gets the remainder in addition.
     */
    int writeBackBytes() {
      return kind == GroupKind.KV ? 2 * bytes - Integer.highestOneBit(bytes) : bytes;
    }
  }

  private final long budgetBytes;
  private final NodeMemory pool;
  private final Map<Replica, ClusterConfig.Group> initial = new HashMap<>();
  private final Map<Replica, Allocation> allocations = new HashMap<>();
  private final Map<Replica, CachePool.Member> writeBackShares = new HashMap<>();
  private final List<Runnable> resizeListeners = new CopyOnWriteArrayList<>();
  private int totalInitialShares;

  /** Replaced once, when the initial replicas are allocated. */
  private volatile CachePool writeBack = new CachePool(0);

  /** The memory of {@link #writeBack} that is counted although no replica owns it. */
  private long vacantBytes;

  CacheBudget(long budgetBytes, NodeMemory pool) {
    this.budgetBytes = budgetBytes;
    this.pool = pool;
  }

  /** Registers a replica that is known at startup. Must be called before any replica is opened. */
  synchronized void register(int node, ClusterConfig.Group group) {
    initial.put(new Replica(node, group.id()), group);
    totalInitialShares += shares(group);
  }

  /** Returns the bytes allocated to a replica that is being opened, the same on every call. */
  synchronized int allocate(int node, ClusterConfig.Group group) {
    allocateInitial();
    Replica replica = new Replica(node, group.id());
    Allocation allocation = allocations.get(replica);
    if (allocation == null) {
      long allocated = allocations.values().stream().mapToLong(Allocation::bytes).sum();
      long resident = pool.used(Account.CACHES) + pool.used(Account.REPLICAS);
      long free = (pool.limit(Account.CACHES) - SPARE_BYTES - resident) / 3;
      long fairShare =
          budgetBytes * shares(group) / Math.max(1, totalInitialShares + shares(group));
      long quarter = Math.min(budgetBytes + budgetBytes / 2 - allocated, free) / 4;
      int least = free >= MIN_BYTES ? MIN_BYTES : CROWDED_MIN_BYTES;
      allocation =
          new Allocation(group.kind(), Math.clamp(Math.min(fairShare, quarter), least, MAX_BYTES));
      add(replica, allocation);
      countVacantBytes();
    }
    return allocation.bytes();
  }

  /** Returns the memory of the write-back cache of a replica that is being opened. */
  synchronized CacheShare writeBackShare(int node, ClusterConfig.Group group) {
    int bytes = new Allocation(group.kind(), allocate(node, group)).writeBackBytes();
    CachePool.Member member = writeBackShares.get(new Replica(node, group.id()));
    return member == null ? () -> bytes : member.open();
  }

  /** Must be called once a second. */
  void rebalance() {
    if (writeBack.rebalance()) {
      resizeListeners.forEach(Runnable::run);
    }
  }

  /** Calls the listener when a cache must be resized, until the result is closed. */
  Closeable onResizeDue(Runnable listener) {
    resizeListeners.add(listener);
    return () -> resizeListeners.remove(listener);
  }

  /** Lowers the budget until the initial replicas leave a tenth of their memory to later ones. */
  private void allocateInitial() {
    if (initial.isEmpty()) {
      return;
    }
    long room = pool.limit(Account.CACHES) / 10 * 9 - (long) initial.size() * REPLICA_BYTES;
    long budget = budgetBytes;
    while (budget > CROWDED_MIN_BYTES && initialHeapBytes(budget) > room) {
      budget -= budget / 64;
    }
    Map<Replica, Allocation> chosen = new HashMap<>();
    long writeBackBytes = 0;
    for (Map.Entry<Replica, ClusterConfig.Group> replica : initial.entrySet()) {
      Allocation allocation = initialAllocation(replica.getValue(), budget);
      chosen.put(replica.getKey(), allocation);
      // One array limits the pool. The replicas that do not fit get their own.
      int bytes = allocation.writeBackBytes();
      writeBackBytes += writeBackBytes + bytes <= Integer.MAX_VALUE ? bytes : 0;
    }
    writeBack = new CachePool((int) writeBackBytes);
    chosen.forEach(this::add);
    countVacantBytes();
    initial.clear();
  }

  private long initialHeapBytes(long budget) {
    return initial.values().stream()
        .mapToLong(group -> initialAllocation(group, budget).heapBytes())
        .sum();
  }

  private Allocation initialAllocation(ClusterConfig.Group group, long budget) {
    int least = Math.clamp(budget / initial.size(), CROWDED_MIN_BYTES, MIN_BYTES);
    long bytes = budget * shares(group) / Math.max(1, totalInitialShares);
    return new Allocation(group.kind(), Math.clamp(bytes, least, MAX_BYTES));
  }

  private void add(Replica replica, Allocation allocation) {
    allocations.put(replica, allocation);
    pool.add(Account.CACHES, allocation.heapBytes());
    pool.add(Account.REPLICAS, REPLICA_BYTES);
    CachePool.Member member = writeBack.join(allocation.writeBackBytes());
    if (member != null) {
      writeBackShares.put(replica, member);
    }
  }

  private void countVacantBytes() {
    pool.release(Account.CACHES, vacantBytes);
    vacantBytes = writeBack.vacantBytes();
    pool.add(Account.CACHES, vacantBytes);
  }

  /** Releases the allocation of a deleted replica. */
  synchronized void release(int node, int group) {
    allocateInitial();
    Allocation allocation = allocations.remove(new Replica(node, group));
    CachePool.Member share = writeBackShares.remove(new Replica(node, group));
    if (share != null) {
      share.leave();
    }
    if (allocation != null) {
      pool.release(Account.CACHES, allocation.heapBytes());
      pool.release(Account.REPLICAS, REPLICA_BYTES);
      countVacantBytes();
    }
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
