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
 * A local shared/exclusive lock table that keeps the transaction attempts of one router from
 * conflicting in the cluster, which would cost extra commits and back-off. An attempt holds the
 * keys that it locks in the prepare phase exclusively, and the keys of its Commit in shared mode.
 * It acquires all its keys atomically, and never before an older transaction that waits for one of
 * them, so there is no starvation or deadlock.
 *
 * <p>A client has a second queue, for the attempts of {@code FlotillaClient.transact}.
 *
 * <p>Correctness does not depend on the queue. Thread-safe; the monitor is never held during calls
 * to other objects.
 */
public final class AttemptQueue {
  /**
   * How long an attempt may hold its keys, so that one that waits for an unhealthy group does not
   * block the others.
   */
  static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Comparator<Turn> OLDEST_FIRST = Comparator.comparingLong(turn -> turn.age);

  private final RouterEnvironment.Timer timer;
  private final LongSupplier distanceNanos;

  // Guarded by this, as are the fields of the key queues and tickets.
  private final Map<ByteString, Line> lines = new HashMap<>();
  private final Queue<Turn> granted = new ArrayDeque<>();
  private boolean starting;

  public AttemptQueue(RouterEnvironment.Timer timer) {
    this(timer, () -> 0);
  }

  /**
   * Creates a queue.
   *
   * @param distanceNanos supplies the round-trip time to other sites, which extends the hold time
   */
  public AttemptQueue(RouterEnvironment.Timer timer, LongSupplier distanceNanos) {
    this.timer = timer;
    this.distanceNanos = distanceNanos;
  }

  /** The holders and waiters of one key. */
  private static final class Line {
    final ByteString key;
    final NavigableSet<Turn> toLock = new TreeSet<>(OLDEST_FIRST);
    final NavigableSet<Turn> toShare = new TreeSet<>(OLDEST_FIRST);
    boolean locked;
    int sharers;

    Line(ByteString key) {
      this.key = key;
    }

    boolean mayShare(Turn turn) {
      return !locked && toLock.lower(turn) == null;
    }

    boolean mayLock(Turn turn) {
      return mayShare(turn) && sharers == 0 && toShare.lower(turn) == null;
    }

    /** Returns the waiters that this key does not block. Their other keys may still block them. */
    Collection<Turn> nextTurns() {
      if (locked) {
        return List.of();
      }
      if (toLock.isEmpty()) {
        return toShare;
      }
      Collection<Turn> older = toShare.headSet(toLock.first());
      return older.isEmpty() ? List.of(toLock.first()) : older;
    }

    boolean isUnused() {
      return !locked && sharers == 0 && toLock.isEmpty() && toShare.isEmpty();
    }
  }

  /** An attempt's request for its keys, either waiting or granted. */
  public final class Turn {
    private final long age;
    private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
    private List<Line> locks = List.of();
    private List<Line> shares = List.of();
    private boolean waiting = true;
    private @Nullable Cancellable alarm;

    private Turn(long age) {
      this.age = age;
    }

    /**
     * Returns a future that completes with true when the keys are granted, or with false on
     * timeout.
     */
    public CompletableFuture<Boolean> begun() {
      return begun;
    }

    /** Releases the shared keys. Call when the attempt will send no more Commits. */
    void leaveSharedKeys() {
      synchronized (AttemptQueue.this) {
        release(this, false);
      }
      startGranted();
    }

    /**
     * Releases all keys. Call when the attempt's locks in the cluster are resolved or abandoned.
     * Idempotent.
     */
    public void end() {
      Cancellable armed;
      synchronized (AttemptQueue.this) {
        release(this, true);
        armed = alarm;
      }
      if (armed != null) {
        armed.cancel();
      }
      startGranted();
    }

    private boolean mayBegin() {
      return locks.stream().allMatch(line -> line.mayLock(this))
          && shares.stream().allMatch(line -> line.mayShare(this));
    }
  }

  /**
   * Requests keys for an attempt.
   *
   * @param age lower for older transactions; must be unique among the waiting tickets
   * @param toLock the keys to hold exclusively, disjoint from {@code toShare}
   */
  public Turn enter(
      long age, List<ByteString> toLock, List<ByteString> toShare, long patienceNanos) {
    Turn turn = new Turn(age);
    boolean atOnce;
    synchronized (this) {
      turn.locks = linesOf(toLock);
      turn.shares = linesOf(toShare);
      atOnce = turn.mayBegin();
      if (atOnce) {
        take(turn);
      } else {
        turn.locks.forEach(line -> line.toLock.add(turn));
        turn.shares.forEach(line -> line.toShare.add(turn));
      }
    }
    if (atOnce) {
      start(turn);
    } else {
      Cancellable alarm = timer.after(patienceNanos, () -> giveUp(turn));
      var unused = turn.begun.thenRun(alarm::cancel);
    }
    return turn;
  }

  private List<Line> linesOf(List<ByteString> keys) {
    List<Line> found = new ArrayList<>(keys.size());
    for (ByteString key : new LinkedHashSet<>(keys)) {
      found.add(lines.computeIfAbsent(key, Line::new));
    }
    return found;
  }

  private static void stopWaiting(Turn turn) {
    turn.waiting = false;
    turn.locks.forEach(line -> line.toLock.remove(turn));
    turn.shares.forEach(line -> line.toShare.remove(turn));
  }

  private static void take(Turn turn) {
    stopWaiting(turn);
    turn.locks.forEach(line -> line.locked = true);
    turn.shares.forEach(line -> line.sharers++);
  }

  private void giveUp(Turn turn) {
    synchronized (this) {
      if (!turn.waiting) {
        return;
      }
      stopWaiting(turn);
      turn.locks.forEach(this::advance);
      turn.shares.forEach(this::advance);
      turn.locks = List.of();
      turn.shares = List.of();
    }
    turn.begun.complete(false);
    startGranted();
  }

  private void release(Turn turn, boolean withLocks) {
    List<Line> freed = new ArrayList<>(turn.shares);
    turn.shares.forEach(line -> line.sharers--);
    turn.shares = List.of();
    if (withLocks) {
      freed.addAll(turn.locks);
      turn.locks.forEach(line -> line.locked = false);
      turn.locks = List.of();
    }
    freed.forEach(this::advance);
  }

  private void advance(Line line) {
    if (line.isUnused()) {
      lines.remove(line.key);
      return;
    }
    for (Turn turn : List.copyOf(line.nextTurns())) {
      if (turn.mayBegin()) {
        take(turn);
        granted.add(turn);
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
    for (Turn turn = nextGranted(); turn != null; turn = nextGranted()) {
      start(turn);
    }
  }

  private synchronized @Nullable Turn nextGranted() {
    starting = !granted.isEmpty();
    return granted.poll();
  }

  private void start(Turn turn) {
    long turnNanos = MAX_TURN_NANOS + Coordinator.ATTEMPT_ROUND_TRIPS * distanceNanos.getAsLong();
    Cancellable alarm = timer.after(turnNanos, turn::end);
    synchronized (this) {
      turn.alarm = alarm;
    }
    turn.begun.complete(true);
  }

  /** Returns the number of keys that some attempt holds or waits for. */
  synchronized int keys() {
    return lines.size();
  }
}
