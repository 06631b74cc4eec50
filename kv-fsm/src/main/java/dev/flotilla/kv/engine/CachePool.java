package dev.flotilla.kv.engine;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds the write-back memory of a process's replicas, and gives each the size that its {@link
 * CacheDemand} names.
 *
 * <p>The caches are ranges of one {@link CacheMemory}, because allocating them anew would cost full
 * garbage collections. They keep their order, and one takes its new range once its neighbours have
 * left it. Two neighbours never wait for each other, so some cache can always move. Thread-safe.
 */
public final class CachePool {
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
    long promised = members.stream().mapToLong(member -> member.demand.targetBytes()).sum();
    long owned = members.stream().mapToLong(member -> member.demand.ownBytes).sum();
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
        - members.stream().mapToLong(member -> member.hasLeft ? 0 : member.demand.ownBytes).sum();
  }

  /**
   * Decides the sizes, and returns whether an engine must adopt one, which it does on its own
   * thread. Call this once a second.
   */
  public synchronized boolean rebalance() {
    CacheDemand.endSecond(members.stream().map(member -> member.demand).toList());
    planMoves();
    return members.stream().anyMatch(Member::isResizeDue);
  }

  private int heldFrom(int place) {
    return place == members.size() ? totalBytes : members.get(place).heldFrom;
  }

  private int heldEnd(int place) {
    return place < 0 ? 0 : members.get(place).heldFrom + members.get(place).heldBytes;
  }

  /** Lays out the target sizes, moves the closed caches, and marks the open ones that can move. */
  private void planMoves() {
    boolean anyResizes =
        members.stream().anyMatch(each -> each.demand.targetBytes() != each.heldBytes);
    int from = 0;
    for (Member member : members) {
      member.targetFrom = anyResizes ? from : member.heldFrom;
      from += member.demand.targetBytes();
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
    return (member.targetFrom != member.heldFrom || member.demand.targetBytes() != member.heldBytes)
        && member.targetFrom >= heldEnd(place - 1)
        && member.targetFrom + member.demand.targetBytes() <= heldFrom(place + 1);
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
    private final CacheDemand demand;
    private volatile boolean isResizeDue;

    // The pool guards the remaining fields.
    private int heldFrom;
    private int heldBytes;
    private int targetFrom;
    private boolean isOpen;
    private boolean hasLeft;

    private Member(int from, int ownBytes) {
      this.heldFrom = from;
      this.heldBytes = ownBytes;
      this.demand = new CacheDemand(ownBytes);
    }

    private void move() {
      heldFrom = targetFrom;
      heldBytes = demand.targetBytes();
    }

    /** Returns the share of a new engine. Only one at a time gets the replica's range. */
    public CacheShare open() {
      synchronized (CachePool.this) {
        if (isOpen || hasLeft) {
          return () -> demand.ownBytes;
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
      demand.recordUse(count);
    }

    @Override
    public void recordMiss(long bytes) {
      demand.recordMiss(bytes);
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
