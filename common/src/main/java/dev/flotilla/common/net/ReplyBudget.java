package dev.flotilla.common.net;

import dev.flotilla.common.task.WarningLimit;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory of replies that clients have not read yet, across all servers of the process.
 *
 * <p>The per-client limit is a dynamic threshold: a client may hold as many bytes as remain free. A
 * single client that does not read thus gets half of the budget, two get a third each, and capacity
 * always remains for a client that reads. While replies are being refused, clients that have read
 * nothing for {@link #STALLED_NANOS} are disconnected, the largest first.
 */
public final class ReplyBudget {
  private static final Logger log = LoggerFactory.getLogger(ReplyBudget.class);

  static final long STALLED_NANOS = 5_000_000_000L;

  /** Minimum interval between searches for stalled clients. */
  private static final long SEARCH_EVERY_NANOS = 10_000_000L;

  private final long maxBytes;
  private final LongSupplier nanoTime;
  private final AtomicLong heldBytes = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong disconnected = new AtomicLong();
  private final WarningLimit warnings;
  private final AtomicLong lastSearchNanos;
  private final Set<Account> accounts = ConcurrentHashMap.newKeySet();

  ReplyBudget(long maxBytes, LongSupplier nanoTime) {
    this.maxBytes = maxBytes;
    this.nanoTime = nanoTime;
    this.warnings = new WarningLimit(nanoTime);
    this.lastSearchNanos = new AtomicLong(nanoTime.getAsLong() - SEARCH_EVERY_NANOS);
  }

  /** Opens a client's account. {@code disconnect} closes its connection, from any thread. */
  public Account open(Runnable disconnect) {
    Account account = new Account(disconnect);
    accounts.add(account);
    return account;
  }

  public long maxBytes() {
    return maxBytes;
  }

  public long heldBytes() {
    return heldBytes.get();
  }

  /** Number of replies refused for lack of memory. */
  public long refused() {
    return refused.get();
  }

  /** Returns the number of clients that were disconnected for not reading their replies. */
  public long disconnected() {
    return disconnected.get();
  }

  /** Tracks the unread replies of one client. Thread-safe. */
  public final class Account {
    /** The balance of a closed account, which stays negative whatever is reserved or released. */
    private static final long CLOSED = Long.MIN_VALUE / 2;

    private final Runnable disconnect;
    private final AtomicLong bytes = new AtomicLong();

    /** The number of releases, which reveals stalled clients. Only one thread writes it. */
    private volatile long releases;

    // Guarded by the budget.
    private long seenReleases = -1;
    private long seenAtNanos;

    private Account(Runnable disconnect) {
      this.disconnect = disconnect;
    }

    /** Returns the limit of all accounts together. */
    public long budgetBytes() {
      return maxBytes;
    }

    /** Reserves memory for a reply that may be refused; false if too little is free. */
    public boolean tryReserve(int replyBytes) {
      long others = heldBytes.getAndAdd(replyBytes) - bytes.get();
      if (2 * bytes.get() + others + replyBytes > maxBytes) {
        heldBytes.addAndGet(-replyBytes);
        refused.incrementAndGet();
        disconnectStalled();
        return false;
      }
      add(replyBytes);
      return true;
    }

    /**
     * Reserves memory for a reply that must be sent. Over budget, the client that holds the most is
     * disconnected.
     */
    public void forceReserve(int replyBytes) {
      long held = heldBytes.addAndGet(replyBytes);
      add(replyBytes);
      if (held > maxBytes) {
        disconnectLargest(account -> heldBytes.get() > maxBytes);
      }
    }

    private void add(int replyBytes) {
      if (bytes.addAndGet(replyBytes) < 0) {
        heldBytes.addAndGet(-replyBytes);
      }
    }

    /** Releases the memory of replies that have been sent. Must be called from a single thread. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    public void release(long sentBytes) {
      releases++;
      if (bytes.addAndGet(-sentBytes) >= 0) {
        heldBytes.addAndGet(-sentBytes);
      }
    }

    /** Closes the account and releases all its memory. */
    public void close() {
      accounts.remove(this);
      long balance = bytes.getAndSet(CLOSED);
      if (balance > 0) {
        heldBytes.addAndGet(-balance);
      }
    }

    private boolean isStalled(long nowNanos) {
      if (releases != seenReleases) {
        seenReleases = releases;
        seenAtNanos = nowNanos;
      }
      return nowNanos - seenAtNanos >= STALLED_NANOS;
    }
  }

  private void disconnectStalled() {
    long now = nanoTime.getAsLong();
    long last = lastSearchNanos.get();
    if (now - last >= SEARCH_EVERY_NANOS && lastSearchNanos.compareAndSet(last, now)) {
      disconnectLargest(account -> account.isStalled(now));
    }
  }

  private synchronized void disconnectLargest(Predicate<Account> condition) {
    @Nullable Account largest = null;
    long largestBytes = 0;
    for (Account account : accounts) {
      long bytes = account.bytes.get();
      if (bytes > 0 && condition.test(account) && bytes > largestBytes) {
        largest = account;
        largestBytes = bytes;
      }
    }
    if (largest != null) {
      long count = disconnected.incrementAndGet();
      if (warnings.isDue()) {
        log.warn(
            "disconnected a client that left {} bytes of replies unread, {} so far",
            largestBytes,
            count);
      }
      largest.close();
      largest.disconnect.run();
    }
  }
}
