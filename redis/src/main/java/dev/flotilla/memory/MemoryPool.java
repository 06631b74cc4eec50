package dev.flotilla.memory;

import static dev.flotilla.memory.Account.Kind.DIRECT;
import static dev.flotilla.memory.Account.Kind.LASTING;
import static dev.flotilla.memory.Account.Kind.TRANSIENT;
import static dev.flotilla.memory.Account.OPERATIONS;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The memory of a balancer: an asynchronous semaphore over bytes, with the limits of a {@link
 * MemoryPlan}. Thread-safe. Small requests use a {@link Meter} or nothing, so they take no lock.
 */
public final class MemoryPool {
  /** A smaller holder is not why the pool is full, so it may use the pool's tolerance. */
  private static final long SMALL_HOLDER_BYTES = 128 << 10;

  private static final Comparator<Map.Entry<Reservation, Evictable>> EVICTION_ORDER =
      Comparator.comparing((Map.Entry<Reservation, Evictable> it) -> !it.getValue().isLastResort())
          .thenComparingLong(it -> it.getKey().bytes());

  /** A {@link Meter} may hold this many times what it leaves free, so seven eighths if alone. */
  private static final int METER_FACTOR = 7;

  /** An account, or the part of it for one caller, or for one destination of that caller. */
  private record Share(Account account, @Nullable String caller, @Nullable String destination) {
    boolean includes(Share other) {
      return account == other.account
          && (caller == null || caller.equals(other.caller))
          && (destination == null || destination.equals(other.destination));
    }
  }

  private static final class Waiter {
    final Reservation reservation;
    final long bytes;

    /** The bytes with their headroom. */
    final long neededBytes;

    final CompletableFuture<Boolean> granted = new CompletableFuture<>();
    long arrival;

    /** What later arrivals hold of each of the reservation's shares. */
    final long[] overtakenBytes;

    /** Whether a share is draining for this waiter. */
    boolean drains;

    Waiter(Reservation reservation, long bytes, long headroom) {
      this.reservation = reservation;
      this.bytes = bytes;
      this.neededBytes = bytes + headroom;
      this.overtakenBytes = new long[reservation.parts.size()];
    }

    void addOvertaken(Share narrowest, long more) {
      for (int i = 0; i < overtakenBytes.length; i++) {
        overtakenBytes[i] += reservation.parts.get(i).includes(narrowest) ? more : 0;
      }
    }
  }

  /** A connection that the pool closes when it holds the most of an overfull account. */
  public interface Evictable {
    /** Closes the connection. Called on any thread. */
    void evict();

    /** Returns whether all other connections are closed first. */
    default boolean isLastResort() {
      return false;
    }
  }

  private final MemoryPlan plan;
  private final Caches caches;
  private final Reserve reserve = new Reserve();
  private final AtomicLongArray used = new AtomicLongArray(Account.values().length);

  // Guarded by this.
  private final Map<Share, Long> shares = new HashMap<>();
  private final Set<Waiter> waiters = new LinkedHashSet<>();
  private final int[] waitersByAccount = new int[Account.values().length];

  /** How many waiters of each size have a share as their narrowest. */
  private final Map<Share, TreeMap<Long, Integer>> waiterSizes = new HashMap<>();

  private final Map<Reservation, Evictable> evictable = new LinkedHashMap<>();
  private long lastingBytes;
  private long arrivals;

  /** The shares that take no new holders, because a waiter needs what later arrivals hold. */
  private final Set<Share> draining = new HashSet<>();

  /** Whether a waiter lacks what other accounts hold. */
  private boolean isPoolShort;

  /** Like {@link #isPoolShort}, but also true while that is decided, so no release is missed. */
  private volatile boolean mayBePoolShort;

  /** The heap of all accounts but the caches and {@link Account#OPERATIONS}. */
  private volatile long lockedBytes;

  public MemoryPool(MemoryPlan plan) {
    this.plan = plan;
    this.caches = new Caches(plan, used, this::workBytes);
  }

  public MemoryPlan plan() {
    return plan;
  }

  public Caches caches() {
    return caches;
  }

  public Reserve reserve() {
    return reserve;
  }

  private long workBytes() {
    return lockedBytes + usedBytes(OPERATIONS);
  }

  /** Returns the memory that work holds outside {@link Account#REQUESTS}. */
  public long runningBytes() {
    return usedBytes(Account.COMMANDS) + usedBytes(Account.LARGE) + usedBytes(Account.RANGES);
  }

  public long usedBytes(Account account) {
    return used.get(account.ordinal());
  }

  /** Returns what is left of the account's own limit, without taking the lock. */
  public long freeBytes(Account account) {
    return plan.limit(account) - usedBytes(account);
  }

  /** Returns the caller that holds the most of an account, with its bytes. */
  public synchronized Optional<Map.Entry<String, Long>> largestCaller(Account account) {
    return shares.entrySet().stream()
        .filter(share -> share.getKey().account == account && share.getKey().destination == null)
        .max(Map.Entry.comparingByValue())
        .map(share -> Map.entry(Objects.requireNonNull(share.getKey().caller), share.getValue()));
  }

  /** Opens an empty reservation that counts against no caller's share. */
  public Reservation open(Account account) {
    return open(account, null);
  }

  public Reservation open(Account account, @Nullable String caller) {
    Share all = new Share(account, null, null);
    return new Reservation(
        caller == null ? List.of(all) : List.of(new Share(account, caller, null), all));
  }

  /** Opens a reservation that also counts against the {@link MemoryPlan#destinationLimit}. */
  public Reservation open(Account account, String caller, String destination) {
    return new Reservation(
        List.of(
            new Share(account, caller, destination),
            new Share(account, caller, null),
            new Share(account, null, null)));
  }

  /**
   * What one caller holds in {@link Account#OPERATIONS}. It never waits, and takes no lock. Its
   * limit is a dynamic threshold, a multiple of what is free, so that others always find room.
   */
  public final class Meter {
    private final AtomicLong bytes = new AtomicLong();

    /**
     * Adds to a request that holds {@code ownBytes}, or returns false. A caller's only request is
     * never refused, because the limits on connections bound those.
     */
    public boolean tryAdd(long more, long ownBytes) {
      long held = bytes.getAndAdd(more);
      long total = used.addAndGet(OPERATIONS.ordinal(), more);
      long free = plan.limit(OPERATIONS) - total;
      if (held >= SMALL_HOLDER_BYTES) {
        free = Math.min(free, plan.poolBytes() - lockedBytes - total);
      }
      if (held > ownBytes && held + more > METER_FACTOR * free) {
        release(more);
        return false;
      }
      if (total % SMALL_HOLDER_BYTES < more) {
        caches.shrinkIfShort(); // only once in that many bytes, which most requests do not pass
      }
      return true;
    }

    public void release(long less) {
      bytes.addAndGet(-less);
      used.addAndGet(OPERATIONS.ordinal(), -less);
      if (mayBePoolShort) {
        update(MemoryPool.this::grantWaiters);
      }
    }
  }

  /** The bytes that one holder has in one account. Once closed, it gets no more. */
  public final class Reservation implements AutoCloseable {
    private final Account account;

    /** The shares that this reservation counts against, the narrowest first. */
    private final List<Share> parts;

    // Written under the pool's lock.
    private final List<Waiter> ownWaiters = new ArrayList<>(0);
    private volatile long bytes;
    private boolean closed;
    private @Nullable Evictable holder;
    private long arrival;
    private boolean mayOvertake;

    private Reservation(List<Share> parts) {
      this.account = parts.getFirst().account;
      this.parts = parts;
    }

    /** Sets whether this passes all waiters, who may need other memory that its owner holds. */
    public Reservation overtaking(boolean holdsOtherMemory) {
      mayOvertake = holdsOtherMemory;
      return this;
    }

    public Reservation evictWith(Evictable connection) {
      holder = connection;
      return this;
    }

    public long bytes() {
      return bytes;
    }

    /** Returns whether its owner holds nothing, and its limits permit this size. */
    boolean canWaitFor(long total) {
      return bytes == 0 && !mayOvertake && total <= limitOf(parts.getFirst());
    }

    /**
     * Returns how much this reservation can grow now, which is negative beyond a limit. The limits
     * are the account's, the caller's share, and the part of the pool for its {@link Account.Kind}.
     */
    public long available() {
      synchronized (MemoryPool.this) {
        return closed ? -1 : mustYield() ? Math.min(0, room()) : room();
      }
    }

    /** A reservation that holds memory never yields, because it may need more to finish. */
    private boolean mustYield() {
      return bytes == 0
          && !mayOvertake
          && !draining.isEmpty()
          && !Collections.disjoint(draining, parts);
    }

    private long room() {
      long room = Long.MAX_VALUE;
      for (Share part : parts) {
        room = Math.min(room, roomIn(part));
      }
      return room;
    }

    private long roomInAccount() {
      long room = freeBytes(account);
      if (account.kind == LASTING) {
        room = Math.min(room, plan.poolBytes() - plan.limit(Account.REQUESTS) - lastingBytes);
      }
      long pool = account.kind == TRANSIENT ? plan.transientBytes() : plan.poolBytes();
      pool += account.kind == LASTING ? plan.toleranceBytes() : 0;
      return account.kind == DIRECT ? room : Math.min(room, pool - workBytes());
    }

    private boolean lacksPool(long more) {
      return roomInAccount() < more && more <= freeBytes(account);
    }

    private long roomIn(Share part) {
      return part.caller == null ? roomInAccount() : limitOf(part) - shares.getOrDefault(part, 0L);
    }

    private long limitOf(Share part) {
      return part.destination == null ? plan.callerLimit(account) : plan.destinationLimit(account);
    }

    /** Grows without waiting, and returns whether there was room. */
    public boolean tryAdd(long more) {
      return change(more, /* isTotal= */ false, 0);
    }

    /** Sets the size without waiting, unless that would leave less than the headroom free. */
    public boolean tryResize(long total, long headroom) {
      return total == bytes || change(total, /* isTotal= */ true, headroom);
    }

    /** Sets the size of memory that is already in use, even beyond the limits. */
    public void resize(long total) {
      tryResize(total, Long.MIN_VALUE);
    }

    /** Like {@link #resize}, for a difference. No more is released than is held. */
    public void adjust(long difference) {
      change(difference, /* isTotal= */ false, Long.MIN_VALUE);
    }

    /**
     * Grows as soon as there is room. Waiters are served in order, skipping those that do not fit.
     * Once a waiter lacks only what later arrivals hold, no new holder passes it. The future says
     * whether it grew. Complete it with false to stop waiting.
     */
    public CompletableFuture<Boolean> add(long more) {
      return add(more, 0);
    }

    /** Like {@link #add}, for a total that leaves the headroom free. It never shrinks. */
    public CompletableFuture<Boolean> growTo(long total, long headroom) {
      long more = total - bytes;
      return more < 0 || (more == 0 && total > 0)
          ? CompletableFuture.completedFuture(true)
          : add(more, headroom);
    }

    private CompletableFuture<Boolean> add(long more, long headroom) {
      if (change(more, /* isTotal= */ false, headroom)) {
        return CompletableFuture.completedFuture(true);
      }
      Waiter waiter = new Waiter(this, more, headroom);
      update(effects -> {
        mayBePoolShort = true;
        waiter.arrival = ++arrivals;
        if (closed) {
          effects.add(() -> waiter.granted.complete(false));
        } else if (!tryGrant(waiter, effects)) {
          waiters.add(waiter);
          count(waiter, 1);
          ownWaiters.add(waiter);
        }
        mayBePoolShort = isPoolShort;
      });
      var unused =
          waiter.granted.thenAccept(isGranted -> {
            if (!isGranted) {
              update(effects -> {
                ownWaiters.remove(waiter);
                if (remove(waiter) && waiter.drains) {
                  grantWaiters(effects);
                }
              });
            }
          });
      return waiter.granted;
    }

    private boolean change(long amount, boolean isTotal, long headroom) {
      List<Runnable> effects = new ArrayList<>(0);
      synchronized (MemoryPool.this) {
        long more = Math.max(-bytes, isTotal ? amount - bytes : amount);
        // Adding nothing fails beyond the limits, which lets a caller wait until they are met.
        if (closed || (more >= 0 && available() - more < headroom)) {
          return false;
        }
        arrival = bytes == 0 ? ++arrivals : arrival;
        updateTotals(more);
        if (more < 0 && isAwaited()) {
          grantWaiters(effects);
        } else if (more > 0 && holder != null) {
          evictWhileOverfull(account, bytes, effects);
        }
      }
      run(effects);
      return true;
    }

    /** Returns whether a waiter may gain from a release, which otherwise need not check them. */
    private boolean isAwaited() {
      return waitersByAccount[account.ordinal()] > 0 || (isPoolShort && account.kind != DIRECT);
    }

    private boolean remove(Waiter own) {
      boolean wasWaiting = waiters.remove(own);
      if (wasWaiting) {
        count(own, -1);
      }
      return wasWaiting;
    }

    private void updateTotals(long more) {
      bytes = bytes + more;
      used.addAndGet(account.ordinal(), more);
      lockedBytes = lockedBytes + (account.kind == DIRECT || account == OPERATIONS ? 0 : more);
      lastingBytes += account.kind == LASTING ? more : 0;
      for (Share part : parts) {
        if (part.caller != null && shares.merge(part, more, Long::sum) == 0) {
          shares.remove(part);
        }
      }
      if (account.kind == TRANSIENT && more != 0 && waitersByAccount[account.ordinal()] > 0) {
        for (Waiter earlier : waiters) {
          if (earlier.arrival >= arrival) {
            break;
          }
          earlier.addOvertaken(parts.getFirst(), more);
        }
      }
      if (holder != null && bytes == 0) {
        evictable.remove(this);
      } else if (holder != null) {
        evictable.put(this, holder);
      }
    }

    private void end(List<Runnable> effects) {
      boolean mayUnblock = bytes > 0 && isAwaited();
      closed = true;
      updateTotals(-bytes);
      for (Waiter own : ownWaiters) {
        mayUnblock |= remove(own) && own.drains;
        effects.add(() -> own.granted.complete(false));
      }
      if (mayUnblock) {
        grantWaiters(effects);
      }
    }

    @Override
    public void close() {
      update(this::end);
    }
  }

  private void update(Consumer<List<Runnable>> change) {
    List<Runnable> effects = new ArrayList<>(0);
    synchronized (this) {
      change.accept(effects);
    }
    run(effects);
  }

  /** Runs callbacks outside the lock, because they may call the pool again. */
  private void run(List<Runnable> effects) {
    caches.shrinkIfShort();
    effects.forEach(Runnable::run);
  }

  private void count(Waiter waiter, int more) {
    Share narrowest = waiter.reservation.parts.getFirst();
    waitersByAccount[narrowest.account.ordinal()] += more;
    TreeMap<Long, Integer> sizes =
        waiterSizes.computeIfAbsent(narrowest, unused -> new TreeMap<>());
    sizes.merge(waiter.neededBytes, more, (old, added) -> old + added == 0 ? null : old + added);
    if (sizes.isEmpty()) {
      waiterSizes.remove(narrowest);
    }
  }

  /** Stops as soon as no share has room for its smallest waiter, because thousands may wait. */
  private void grantWaiters(List<Runnable> effects) {
    Set<Share> full = new HashSet<>();
    draining.clear();
    isPoolShort = false;
    mayBePoolShort = true;
    for (Iterator<Waiter> all = waiters.iterator();
        all.hasNext() && full.size() < waiterSizes.size(); ) {
      Waiter next = all.next();
      Share narrowest = next.reservation.parts.getFirst();
      if (tryGrant(next, effects)) {
        all.remove();
        count(next, -1);
        continue;
      }
      long leastBytes = Objects.requireNonNull(waiterSizes.get(narrowest)).firstKey();
      if (next.reservation.room() < leastBytes) {
        full.add(narrowest);
        isPoolShort |= next.reservation.lacksPool(leastBytes);
      }
    }
    mayBePoolShort = isPoolShort;
  }

  /** Grants a waiter its bytes, or drains its narrowest short share if it was overtaken there. */
  private boolean tryGrant(Waiter waiter, List<Runnable> effects) {
    Reservation reservation = waiter.reservation;
    waiter.drains = false;
    if (reservation.mustYield()) {
      return false;
    }
    for (int i = 0; i < reservation.parts.size(); i++) {
      Share part = reservation.parts.get(i);
      long missing = waiter.neededBytes - reservation.roomIn(part);
      if (missing > 0) {
        waiter.drains = missing <= waiter.overtakenBytes[i] && draining.add(part);
        isPoolShort |= reservation.lacksPool(waiter.neededBytes);
        return false;
      }
    }
    reservation.ownWaiters.remove(waiter);
    reservation.arrival = reservation.bytes == 0 ? waiter.arrival : reservation.arrival;
    reservation.updateTotals(waiter.bytes);
    effects.add(() -> {
      if (!waiter.granted.complete(true)) {
        reservation.adjust(-waiter.bytes); // the waiter has just given up
      }
    });
    return true;
  }

  /** Closes the largest holders of an account, after one of them has grown to the given size. */
  private void evictWhileOverfull(Account account, long grownBytes, List<Runnable> effects) {
    long maxWorkBytes =
        plan.poolBytes() + (grownBytes < SMALL_HOLDER_BYTES ? plan.toleranceBytes() : 0);
    while (freeBytes(account) < 0
        || (workBytes() > maxWorkBytes && usedBytes(account) > plan.toleranceBytes())) {
      Map.Entry<Reservation, Evictable> largest =
          evictable.entrySet().stream()
              .filter(each -> each.getKey().account == account)
              .max(EVICTION_ORDER)
              .orElse(null);
      if (largest == null) {
        return;
      }
      effects.add(largest.getValue()::evict);
      largest.getKey().end(effects);
    }
  }
}
