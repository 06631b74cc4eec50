package dev.flotilla.raft.env;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The heap that the nodes of a process and all their groups share, in named accounts. Thread-safe.
 *
 * <p>The <i>resident</i> accounts hold what a replica needs while it is open. The others are
 * <i>queues</i>, and share what the resident ones leave. Nothing waits for memory while it holds
 * some: a request is refused, a peer's message is dropped and sent again, and a committed entry
 * stays on the disk. Whatever clients hold, the overdraft leaves room to replicate and apply one
 * entry.
 */
public final class NodeMemory {
  /** The least memory of the queues. {@link Account#REQUESTS} must fit the largest request. */
  private static final long MIN_QUEUE_BYTES = 18L << 20;

  /**
   * The amount by which the queues may exceed their limit. It is for small messages, so that large
   * ones cannot delay a heartbeat or a bystander, and for one entry being replicated or applied.
   */
  public static final long OVERDRAFT_BYTES = 8L << 20;

  private static final long CLIENT_OVERDRAFT_BYTES = 1 << 20;

  /** The size up to which a message or request may use the overdraft. */
  public static final int SMALL_BYTES = 16 << 10;

  /** A holder that has more than this gets no overdraft, so that it cannot use up the others'. */
  private static final int SMALL_HOLDER_BYTES = 256 << 10;

  private static final Account[] ACCOUNTS = Account.values();

  /** A use of memory, with the part of the queues' memory that it may take. */
  public enum Account {
    /** The state machines' caches and histories, at their full size. Resident. */
    CACHES(0),
    /** The replicas' fixed tables and the indexes of their logs. Resident. */
    REPLICAS(0),
    /** Requests that have not been answered, without the commands that are in the log. */
    REQUESTS(5),
    /** Reads that wait for a later entry, as watches do. */
    WAITING_READS(2),
    /** The keys that optimistic transactions have reserved. */
    RESERVATIONS(1),
    /** The logs' newest entries. They are evicted first, because the disk has them. */
    LOG_CACHE(3),
    /** Committed entries that wait for their state machines. */
    APPLY(6),
    PEERS_IN(6),
    PEERS_OUT(12),
    /** Received chunks of snapshots. */
    SNAPSHOTS(6);

    private final int twelfths;

    Account(int twelfths) {
      this.twelfths = twelfths;
    }
  }

  private final long capacityBytes;
  private final long minQueueBytes;
  private final AtomicLongArray used = new AtomicLongArray(ACCOUNTS.length);

  /** Creates a pool of this size, without the {@linkplain #OVERDRAFT_BYTES overdraft}. */
  public NodeMemory(long capacityBytes) {
    this.capacityBytes = capacityBytes;
    this.minQueueBytes = Math.max(MIN_QUEUE_BYTES, capacityBytes / 8);
  }

  /** Returns a pool that only counts, so that a node's other limits apply alone. */
  public static NodeMemory unlimited() {
    return new NodeMemory(1L << 50);
  }

  public long used(Account account) {
    return used.get(account.ordinal());
  }

  /** Returns how much the account may hold if the other queues are empty. */
  public long limit(Account account) {
    return account.twelfths == 0
        ? Math.max(0, capacityBytes - minQueueBytes)
        : queueLimit() * account.twelfths / 12;
  }

  /** Returns how much all queues may hold together. */
  public long queueLimit() {
    return Math.max(minQueueBytes, capacityBytes - used(Account.CACHES) - used(Account.REPLICAS));
  }

  private long queuedBytes() {
    long bytes = 0;
    for (Account account : ACCOUNTS) {
      bytes += account.twelfths == 0 ? 0 : used(account);
    }
    return bytes;
  }

  /** Returns how much more a queue may take now, which is negative if it is overdrawn. */
  public long free(Account queue) {
    return Math.min(limit(queue) - used(queue), queueLimit() - queuedBytes());
  }

  /** Returns whether the log caches should give way. */
  public boolean isShort() {
    return used(Account.LOG_CACHE) > limit(Account.LOG_CACHE)
        || queuedBytes() > queueLimit() / 4 * 3;
  }

  /** Counts the bytes if they fit into the queue. */
  public boolean tryReserve(Account queue, long bytes) {
    return tryReserve(queue, bytes, 0);
  }

  /**
   * Counts the bytes if they fit, and leave as much free as their holder has already. A holder that
   * is stuck thus leaves room for the others.
   */
  public boolean tryReserve(Account queue, long bytes, long heldBytes) {
    boolean isPeer = queue == Account.PEERS_IN || queue == Account.PEERS_OUT;
    long leastFree = heldBytes;
    if (bytes <= SMALL_BYTES && heldBytes < SMALL_HOLDER_BYTES) {
      leastFree = isPeer ? -OVERDRAFT_BYTES : -CLIENT_OVERDRAFT_BYTES;
    } else if (isPeer && used(queue) < SMALL_HOLDER_BYTES) {
      leastFree = CLIENT_OVERDRAFT_BYTES - OVERDRAFT_BYTES; // the rest is for heartbeats
    }
    // Counting first keeps concurrent callers within the limit.
    add(queue, bytes);
    if (free(queue) >= leastFree) {
      return true;
    }
    release(queue, bytes);
    return false;
  }

  /** Counts bytes that are in use already, whatever the limit. */
  public void add(Account account, long bytes) {
    if (bytes != 0) {
      used.addAndGet(account.ordinal(), bytes);
    }
  }

  public void release(Account account, long bytes) {
    add(account, -bytes);
  }
}
