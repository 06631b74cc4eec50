package dev.flotilla.kv.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Lends the write-back memory of a process's idle replicas to those whose records do not fit into
 * their own. A resize empties a cache, so sizes change only under a load that has been uneven for
 * seconds, and only by much.
 *
 * <p>The caches are ranges of one {@link CacheMemory}, because allocating them anew would cost full
 * garbage collections. They keep their order, and one takes its new range once its neighbours have
 * left it. Two neighbours never wait for each other, so some cache can always move. Thread-safe.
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

  /** A larger index would take too long to clear. */
  private static final int MAX_BORROWER_BYTES = 256 << 20;

  private final int totalBytes;

  /** In the order of their ranges. */
  private final List<Member> members = new ArrayList<>();

  /** Null while no cache is open. */
  private @Nullable CacheMemory memory;

  public CachePool(int totalBytes) {
    this.totalBytes = totalBytes;
  }

  /** Adds a replica that owns so many bytes, or returns null if no such range is vacant. */
  public synchronized @Nullable Member join(int ownBytes) {
    long promised = members.stream().mapToLong(member -> member.targetBytes).sum();
    long owned = members.stream().mapToLong(member -> member.ownBytes).sum();
    if (Math.max(promised, owned) + ownBytes > totalBytes) {
      return null;
    }
    for (int place = 0; place <= members.size(); place++) {
      if (heldFrom(place) - heldEnd(place - 1) >= ownBytes) {
        Member member = new Member(heldEnd(place - 1), ownBytes);
        members.add(place, member);
        planMoves();
        return member;
      }
    }
    return null;
  }

  /** Returns the memory that no replica owns. The pool keeps it for later ones. */
  public synchronized long vacantBytes() {
    return totalBytes
        - members.stream().mapToLong(member -> member.hasLeft ? 0 : member.ownBytes).sum();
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
    if (hasLoad) {
      chooseTargets();
    }
    planMoves();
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

  private int heldFrom(int place) {
    return place == members.size() ? totalBytes : members.get(place).heldFrom;
  }

  private int heldEnd(int place) {
    return place < 0 ? 0 : members.get(place).heldFrom + members.get(place).heldBytes;
  }

  /** Lays out the target sizes, moves the closed caches, and marks the open ones that can move. */
  private void planMoves() {
    boolean anyResizes = members.stream().anyMatch(each -> each.targetBytes != each.heldBytes);
    int from = 0;
    for (Member member : members) {
      member.targetFrom = anyResizes ? from : member.heldFrom;
      from += member.targetBytes;
    }
    for (boolean hasMoved = true; hasMoved; ) {
      hasMoved = false;
      for (int place = 0; place < members.size(); place++) {
        Member member = members.get(place);
        boolean canMove = canMove(place);
        member.isResizeDue = canMove && member.isOpen;
        if (canMove && !member.isOpen) {
          member.move();
          hasMoved = true;
        }
      }
    }
  }

  private boolean canMove(int place) {
    Member member = members.get(place);
    return (member.targetFrom != member.heldFrom || member.targetBytes != member.heldBytes)
        && member.targetFrom >= heldEnd(place - 1)
        && member.targetFrom + member.targetBytes <= heldFrom(place + 1);
  }

  /** An open cache still uses its range, even if its replica has left. */
  private void removeUnused() {
    members.removeIf(member -> member.hasLeft && !member.isOpen);
    if (members.stream().noneMatch(member -> member.isOpen)) {
      memory = null;
    }
    planMoves();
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
    private int heldFrom;
    private int heldBytes;
    private int targetFrom;
    private int targetBytes;
    private boolean isOpen;
    private boolean hasLeft;
    private boolean borrows;
    private int busySeconds;
    private int idleSeconds;
    private int secondsUntilLending;

    private Member(int from, int ownBytes) {
      this.heldFrom = from;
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

    private void move() {
      heldFrom = targetFrom;
      heldBytes = targetBytes;
    }

    /** Returns the share of a new engine. Only one at a time gets the replica's range. */
    public CacheShare open() {
      synchronized (CachePool.this) {
        if (isOpen || hasLeft) {
          return () -> ownBytes;
        }
        isOpen = true;
        return this;
      }
    }

    @Override
    public int takeBytes() {
      synchronized (CachePool.this) {
        if (canMove(members.indexOf(this))) {
          move();
        }
        planMoves();
        return heldBytes;
      }
    }

    @Override
    public CacheMemory memory(int bytes) {
      synchronized (CachePool.this) {
        if (memory == null) {
          memory = CacheMemory.shared(totalBytes);
        }
        return memory.slice(heldFrom, heldBytes);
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
        isOpen = false;
        removeUnused();
      }
    }

    /** Removes a replica that has been deleted. Its memory becomes vacant. */
    public void leave() {
      synchronized (CachePool.this) {
        hasLeft = true;
        removeUnused();
      }
    }
  }
}
