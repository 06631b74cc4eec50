package dev.flotilla.raft.replica;

import dev.flotilla.raft.apply.Applier;
import dev.flotilla.raft.core.LogCache;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;

/** Counts one replica's log entries in the {@link NodeMemory}. Confined to the event loop. */
final class ReplicaMemory {
  /** An entry's location, size and checksum, in arrays that double. */
  private static final int INDEX_BYTES_PER_ENTRY = 24;

  private final NodeMemory pool;
  private final LogCache cache;
  private long applyBytes;
  private long cacheBytes;
  private long indexBytes;
  private boolean closed;

  ReplicaMemory(NodeMemory pool, LogCache cache) {
    this.pool = pool;
    this.cache = cache;
  }

  /**
   * Returns whether another page of entries may be read for the applier. A replica whose state
   * machine is stuck stops once it holds as much as is free.
   */
  boolean mayApply() {
    return pool.used(Account.APPLY) == 0
        || pool.free(Account.APPLY) >= Math.max(Applier.PAGE_BYTES, applyBytes);
  }

  /** Sets the size of the entries that the applier holds. */
  void setApplying(long bytes) {
    applyBytes = set(Account.APPLY, applyBytes, bytes);
  }

  /** Counts the log's memory at the end of a pass, and evicts its cache if memory is short. */
  void countLog() {
    cacheBytes = set(Account.LOG_CACHE, cacheBytes, cache.trim(Long.MAX_VALUE));
    if (cacheBytes > 0 && pool.isShort()) {
      cacheBytes = set(Account.LOG_CACHE, cacheBytes, cache.trim(0));
    }
    indexBytes = set(Account.REPLICAS, indexBytes, cache.logLength() * INDEX_BYTES_PER_ENTRY);
  }

  /** Releases everything, and counts nothing from now on. */
  void close() {
    closed = true;
    setApplying(0);
    cache.trim(0);
    countLog();
  }

  private long set(Account account, long before, long bytes) {
    long counted = closed ? 0 : bytes;
    pool.add(account, counted - before);
    return counted;
  }
}
