package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A local shared/exclusive lock table that keeps the two-phase commit attempts of one client or
 * balancer from conflicting in the cluster, which would cost extra commits and back-off. An attempt
 * holds the keys that it locks in the prepare phase exclusively. The keys of the primary group,
 * which the Commit request writes without locking them, are held in shared mode. An attempt
 * acquires all its keys atomically, and never before an older transaction that waits for one of
 * them, so there is no starvation or deadlock.
 *
 * <p>A client uses a second instance to order the attempts of {@code FlotillaClient.transact}.
 *
 * <p>Correctness does not depend on the queue. Thread-safe; the monitor is never held during calls
 * to other objects.
 */
public final class AttemptQueue {
  /** The hold is limited, so that an attempt at an unhealthy group does not block others. */
  static final long MAX_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Comparator<Ticket> OLDEST_FIRST =
      Comparator.comparingLong(ticket -> ticket.arrivalOrder);

  private final RouterEnvironment.Timer timer;
  private final LongSupplier wanRttNanos;

  // Guarded by this, as are the fields of the key queues and tickets.
  private final Map<ByteString, KeyQueue> queues = new HashMap<>();
  private final Queue<Ticket> granted = new ArrayDeque<>();

  /** Whether a thread is draining {@link #granted} in {@link #startGranted}. */
  private boolean starting;

  public AttemptQueue(RouterEnvironment.Timer timer) {
    this(timer, () -> 0);
  }

  /** {@code wanRttNanos}, the round-trip time to other data centers, extends the hold time. */
  public AttemptQueue(RouterEnvironment.Timer timer, LongSupplier wanRttNanos) {
    this.timer = timer;
    this.wanRttNanos = wanRttNanos;
  }

  /** The holders and waiters of one key. */
  private static final class KeyQueue {
    final ByteString key;
    final NavigableSet<Ticket> exclusiveWaiters = new TreeSet<>(OLDEST_FIRST);
    final NavigableSet<Ticket> sharedWaiters = new TreeSet<>(OLDEST_FIRST);
    boolean locked;
    int sharers;

    KeyQueue(ByteString key) {
      this.key = key;
    }

    boolean mayShare(Ticket ticket) {
      return !locked && exclusiveWaiters.lower(ticket) == null;
    }

    boolean mayLock(Ticket ticket) {
      return mayShare(ticket) && sharers == 0 && sharedWaiters.lower(ticket) == null;
    }

    /** Returns the waiters that this key does not block. Their other keys may still block them. */
    Collection<Ticket> unblockedWaiters() {
      if (locked) {
        return List.of();
      }
      if (exclusiveWaiters.isEmpty()) {
        return sharedWaiters;
      }
      Collection<Ticket> older = sharedWaiters.headSet(exclusiveWaiters.first());
      return older.isEmpty() ? List.of(exclusiveWaiters.first()) : older;
    }

    boolean isUnused() {
      return !locked && sharers == 0 && exclusiveWaiters.isEmpty() && sharedWaiters.isEmpty();
    }
  }

  /** An attempt's request for its keys, either waiting or granted. */
  public final class Ticket {
    private final long arrivalOrder;
    private final CompletableFuture<Boolean> whenGranted = new CompletableFuture<>();
    private List<KeyQueue> locks = List.of();
    private List<KeyQueue> shares = List.of();
    private boolean waiting = true;
    private @Nullable Cancellable timeout;

    private Ticket(long arrivalOrder) {
      this.arrivalOrder = arrivalOrder;
    }

    /** Completes with true when the keys are granted, or with false on timeout. */
    public CompletableFuture<Boolean> whenGranted() {
      return whenGranted;
    }

    /** Releases the shared keys. Call when the attempt will send no more Commits. */
    void releaseSharedKeys() {
      synchronized (AttemptQueue.this) {
        release(this, /* withLocks= */ false);
      }
      startGranted();
    }

    /** Releases all keys, once the locks in the cluster are resolved or abandoned. Idempotent. */
    public void end() {
      Cancellable armed;
      synchronized (AttemptQueue.this) {
        release(this, /* withLocks= */ true);
        armed = timeout;
      }
      if (armed != null) {
        armed.cancel();
      }
      startGranted();
    }

    private boolean mayBegin() {
      return locks.stream().allMatch(queue -> queue.mayLock(this))
          && shares.stream().allMatch(queue -> queue.mayShare(this));
    }
  }

  /**
   * Requests keys for an attempt.
   *
   * @param arrivalOrder lower for older transactions; must be unique among the waiting tickets
   * @param toLock the keys to hold exclusively, disjoint from {@code toShare}
   */
  public Ticket enter(
      long arrivalOrder, List<ByteString> toLock, List<ByteString> toShare, long timeoutNanos) {
    Ticket ticket = new Ticket(arrivalOrder);
    boolean immediate;
    synchronized (this) {
      ticket.locks = queuesOf(toLock);
      ticket.shares = queuesOf(toShare);
      immediate = ticket.mayBegin();
      if (immediate) {
        grant(ticket);
      } else {
        ticket.locks.forEach(queue -> queue.exclusiveWaiters.add(ticket));
        ticket.shares.forEach(queue -> queue.sharedWaiters.add(ticket));
      }
    }
    if (immediate) {
      start(ticket);
    } else {
      Cancellable timeout = timer.after(timeoutNanos, () -> giveUp(ticket));
      var unused = ticket.whenGranted.thenRun(timeout::cancel);
    }
    return ticket;
  }

  private List<KeyQueue> queuesOf(List<ByteString> keys) {
    List<KeyQueue> found = new ArrayList<>(keys.size());
    for (ByteString key : new LinkedHashSet<>(keys)) {
      found.add(queues.computeIfAbsent(key, KeyQueue::new));
    }
    return found;
  }

  private static void stopWaiting(Ticket ticket) {
    ticket.waiting = false;
    ticket.locks.forEach(queue -> queue.exclusiveWaiters.remove(ticket));
    ticket.shares.forEach(queue -> queue.sharedWaiters.remove(ticket));
  }

  private static void grant(Ticket ticket) {
    stopWaiting(ticket);
    ticket.locks.forEach(queue -> queue.locked = true);
    ticket.shares.forEach(queue -> queue.sharers++);
  }

  private void giveUp(Ticket ticket) {
    synchronized (this) {
      if (!ticket.waiting) {
        return;
      }
      stopWaiting(ticket);
      ticket.locks.forEach(this::grantWaiters);
      ticket.shares.forEach(this::grantWaiters);
      ticket.locks = List.of();
      ticket.shares = List.of();
    }
    ticket.whenGranted.complete(false);
    startGranted();
  }

  private void release(Ticket ticket, boolean withLocks) {
    List<KeyQueue> freed = new ArrayList<>(ticket.shares);
    ticket.shares.forEach(queue -> queue.sharers--);
    ticket.shares = List.of();
    if (withLocks) {
      freed.addAll(ticket.locks);
      ticket.locks.forEach(queue -> queue.locked = false);
      ticket.locks = List.of();
    }
    freed.forEach(this::grantWaiters);
  }

  private void grantWaiters(KeyQueue queue) {
    if (queue.isUnused()) {
      queues.remove(queue.key);
      return;
    }
    for (Ticket ticket : List.copyOf(queue.unblockedWaiters())) {
      if (ticket.mayBegin()) {
        grant(ticket);
        granted.add(ticket);
      }
    }
  }

  /**
   * Starts the granted tickets iteratively. With recursion, attempts that fail immediately would
   * make the stack as deep as the queue.
   */
  private void startGranted() {
    synchronized (this) {
      if (starting || granted.isEmpty()) {
        return;
      }
      starting = true;
    }
    for (Ticket ticket = nextGranted(); ticket != null; ticket = nextGranted()) {
      start(ticket);
    }
  }

  private synchronized @Nullable Ticket nextGranted() {
    starting = !granted.isEmpty();
    return granted.poll();
  }

  private void start(Ticket ticket) {
    long holdNanos = MAX_HOLD_NANOS + Coordinator.ATTEMPT_ROUND_TRIPS * wanRttNanos.getAsLong();
    Cancellable timeout = timer.after(holdNanos, ticket::end);
    synchronized (this) {
      ticket.timeout = timeout;
    }
    ticket.whenGranted.complete(true);
  }

  /** Returns the number of keys that some attempt holds or waits for. */
  synchronized int keyCount() {
    return queues.size();
  }
}
