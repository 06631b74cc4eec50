package dev.flotilla.memory;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Gives the caches what the other accounts leave of {@link MemoryPlan#cacheBytes}. Each account is
 * entitled to a part that is proportional to its limit, and may also use what others do not. The
 * caches of one account divide its part equally, by the same rule. Thread-safe and lock-free.
 */
public final class Caches {
  private static final List<Account> ACCOUNTS =
      Stream.of(Account.values()).filter(account -> account.kind == Account.Kind.CACHE).toList();

  private final MemoryPlan plan;
  private final AtomicLongArray used;
  private final LongSupplier workBytes;
  private final double sumOfLimits;
  private final List<Share> shares = new CopyOnWriteArrayList<>();
  private final AtomicIntegerArray counts = new AtomicIntegerArray(Account.values().length);

  Caches(MemoryPlan plan, AtomicLongArray used, LongSupplier workBytes) {
    this.plan = plan;
    this.used = used;
    this.workBytes = workBytes;
    this.sumOfLimits = (double) ACCOUNTS.stream().mapToLong(plan::limit).sum();
  }

  /** Registers a cache. {@code shrink} runs on the executor, and evicts to {@link Share#limit}. */
  public Share open(Account account, Executor executor, Runnable shrink) {
    Share share = new Share(account, executor, shrink);
    counts.incrementAndGet(account.ordinal());
    shares.add(share);
    return share;
  }

  private long freeBytes() {
    long free = plan.cacheBytes() - workBytes.getAsLong();
    for (int i = 0; i < ACCOUNTS.size(); i++) {
      free -= used.get(ACCOUNTS.get(i).ordinal());
    }
    return free;
  }

  void shrinkIfShort() {
    if (freeBytes() < 0) {
      shares.forEach(Share::shrinkIfTooLarge);
    }
  }

  /** One cache's part of its account. */
  public final class Share implements AutoCloseable {
    private final Account account;
    private final Executor executor;
    private final Runnable shrink;
    private final AtomicBoolean isShrinking = new AtomicBoolean();
    private volatile long bytes;
    private volatile boolean closed;

    private Share(Account account, Executor executor, Runnable shrink) {
      this.account = account;
      this.executor = executor;
      this.shrink = shrink;
    }

    /** Returns the size that the cache may have now. */
    public long limit() {
      long held = used.get(account.ordinal());
      long room = plan.cacheBytes() - workBytes.getAsLong();
      long entitled =
          Math.max(plan.minimum(account), (long) (room * (plan.limit(account) / sumOfLimits)));
      long allowed = Math.min(plan.limit(account), Math.max(entitled, held + freeBytes()));
      return Math.max(allowed / Math.max(1, counts.get(account.ordinal())), bytes + allowed - held);
    }

    /** Reports the cache's size. Calls must not be concurrent. */
    public void setBytes(long total) {
      long more = closed ? -bytes : total - bytes;
      if (more == 0) {
        return;
      }
      bytes = bytes + more;
      long held = used.addAndGet(account.ordinal(), more);
      if (more > 0 && (held > plan.limit(account) || freeBytes() < 0)) {
        shares.forEach(Share::shrinkIfTooLarge);
      }
    }

    private void shrinkIfTooLarge() {
      if (bytes > limit() && isShrinking.compareAndSet(false, true)) {
        executor.execute(() -> {
          isShrinking.set(false);
          shrink.run();
        });
      }
    }

    @Override
    public void close() {
      if (shares.remove(this)) {
        closed = true;
        counts.decrementAndGet(account.ordinal());
        setBytes(0);
      }
    }
  }
}
