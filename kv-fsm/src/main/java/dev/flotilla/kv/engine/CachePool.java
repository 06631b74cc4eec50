package dev.flotilla.kv.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Lends the write-back memory of a process's idle replicas to those whose records do not fit into
 * their own. A resize empties a cache, and the new one often needs a full garbage collection. So
 * sizes change only under a load that has been uneven for seconds, and only by much. A cache grows
 * only by what others have already given up. Thread-safe.
 */
public final class CachePool {
  /** With fewer lookups in a second, even misses alone would take little of a thread's time. */
  private static final int BUSY_LOOKUPS = 1_000;

  /** A replica with this part of the busiest one's lookups shares its load, and is busy too. */
  private static final int BUSY_ONE_IN = 8;

  private static final int SECONDS_TO_LEND = 3;
  private static final int SECONDS_TO_RECLAIM = 2;

  /** A replica keeps memory that it has reclaimed, so that bursts do not keep emptying caches. */
  private static final int SECONDS_TO_LEND_AGAIN = 30;

  private static final int LENDER_KEEPS_ONE_IN = 8;
  private static final int MIN_BYTES = 256 << 10;

  /** Allocating a larger array would pause the process for too long. */
  private static final int MAX_BORROWER_BYTES = 256 << 20;

  private final List<Member> members = new ArrayList<>();

  /** Adds a replica that owns so many bytes. */
  public synchronized Member join(int ownBytes) {
    Member member = new Member(ownBytes);
    members.add(member);
    return member;
  }

  /**
   * Decides the sizes, and returns whether an engine must adopt one, which it does on its own
   * thread. Call this once a second.
   */
  public synchronized boolean rebalance() {
    members.forEach(member -> member.lastLookups = member.lookups.sumThenReset());
    long most = members.stream().mapToLong(member -> member.lastLookups).max().orElse(0);
    boolean hasLoad = most >= BUSY_LOOKUPS;
    long busyLookups = hasLoad ? Math.min(BUSY_LOOKUPS, most / BUSY_ONE_IN) : BUSY_LOOKUPS;
    members.forEach(member -> member.endSecond(member.lastLookups >= busyLookups));
    // Memory is overdrawn if a lender has been deleted.
    if (hasLoad || freeBytes() < 0) {
      chooseTargets();
    }
    markDueResizes();
    return members.stream().anyMatch(Member::isResizeDue);
  }

  private void chooseTargets() {
    if (members.stream().anyMatch(member -> member.borrows && !member.isIdle())) {
      members.stream().filter(Member::isIdle).forEach(member -> member.borrows = false);
    }
    List<Member> borrowers = members.stream().filter(member -> member.borrows).toList();
    long spare = members.stream().filter(Member::mayLend).mapToLong(Member::spareBytes).sum();
    long loan = spare / Math.max(1, borrowers.size());
    boolean lends = borrowers.stream().anyMatch(member -> member.sizeWith(loan) > member.ownBytes);
    for (Member member : members) {
      int before = member.targetBytes;
      if (member.borrows) {
        // A borrower that holds nearly its new size keeps its content instead.
        int bytes = member.sizeWith(loan);
        member.targetBytes = before <= bytes && !isMuchMore(bytes, before) ? before : bytes;
      } else {
        member.targetBytes =
            member.ownBytes - (lends && member.mayLend() ? member.spareBytes() : 0);
      }
      if (before < member.ownBytes && !member.isIdle()) {
        member.secondsUntilLending = SECONDS_TO_LEND_AGAIN;
      }
    }
  }

  private static boolean isMuchMore(long bytes, int than) {
    return bytes >= than + than / 2L;
  }

  private long freeBytes() {
    return members.stream().mapToLong(member -> member.ownBytes - member.heldBytes).sum();
  }

  private void markDueResizes() {
    long free = freeBytes();
    for (Member member : members) {
      member.isResizeDue =
          member.isOpen
              && member.targetBytes != member.heldBytes
              && member.targetBytes - member.heldBytes <= Math.max(0, free);
    }
  }

  /** One replica's part of the pool. */
  public final class Member implements CacheShare {
    private final int ownBytes;
    private final LongAdder lookups = new LongAdder();

    /** The size of the records that have missed the cache since the replica was last idle. */
    private final LongAdder missedBytes = new LongAdder();

    private volatile boolean isResizeDue;

    // The pool guards the remaining fields.
    private long lastLookups;
    private int heldBytes;
    private int targetBytes;
    private boolean isOpen;
    private boolean borrows;
    private int busySeconds;
    private int idleSeconds;
    private int secondsUntilLending;

    private Member(int ownBytes) {
      this.ownBytes = ownBytes;
      this.heldBytes = ownBytes;
      this.targetBytes = ownBytes;
    }

    private void endSecond(boolean wasBusy) {
      busySeconds = wasBusy ? busySeconds + 1 : 0;
      boolean isBusy = busySeconds >= (isIdle() ? SECONDS_TO_RECLAIM : 1);
      idleSeconds = isBusy ? 0 : Math.min(idleSeconds + 1, SECONDS_TO_LEND);
      secondsUntilLending = Math.max(0, secondsUntilLending - 1);
      if (isIdle()) {
        missedBytes.reset();
        // It keeps a loan that nobody else needs, but the next load must earn a new one.
        borrows &= targetBytes > ownBytes;
      }
      borrows |= missedBytes.sum() >= ownBytes / 2;
    }

    private boolean isIdle() {
      return idleSeconds == SECONDS_TO_LEND;
    }

    /** One busy second does not end a loan, but it may be the start of a load, and prevents one. */
    private boolean mayLend() {
      return isIdle()
          && (busySeconds == 0 || targetBytes < ownBytes)
          && !borrows
          && secondsUntilLending == 0;
    }

    private int spareBytes() {
      return Math.max(0, ownBytes - Math.max(MIN_BYTES, ownBytes / LENDER_KEEPS_ONE_IN));
    }

    private int sizeWith(long loan) {
      long bytes = Math.min(ownBytes + loan, MAX_BORROWER_BYTES);
      return isMuchMore(bytes, ownBytes) ? (int) bytes : ownBytes;
    }

    @Override
    public int takeBytes() {
      synchronized (CachePool.this) {
        heldBytes = (int) Math.min(targetBytes, heldBytes + Math.max(0, freeBytes()));
        isOpen = true;
        markDueResizes();
        return heldBytes;
      }
    }

    @Override
    public boolean isResizeDue() {
      return isResizeDue;
    }

    @Override
    public void recordUse(long count) {
      lookups.add(count);
    }

    @Override
    public void recordMiss(long bytes) {
      missedBytes.add(bytes);
    }

    @Override
    public void giveBack() {
      synchronized (CachePool.this) {
        heldBytes = Math.min(heldBytes, ownBytes - spareBytes());
        isOpen = false;
        markDueResizes();
      }
    }

    /** Removes a replica that has been deleted, with the memory that it owns. */
    public void leave() {
      synchronized (CachePool.this) {
        members.remove(this);
      }
    }
  }
}
