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
 * Keeps the attempts of one router from meeting each other's locks, which would cost commits and
 * pauses. An attempt has a key to itself if it locks it. It shares the keys of its Commit with the
 * Commits of others. It gets all its keys at once, and never before an older transaction that waits
 * for one of them, so none starves and there is no deadlock.
 *
 * <p>A client has a second queue, for the runs of {@code transact}.
 *
 * <p>Safety does not depend on the queue. Thread-safe; the monitor is never held during calls to
 * other objects.
 */
public final class AttemptQueue {
  /** An attempt that waits for a group in trouble loses its turn, so that the others go on. */
  static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final Comparator<Turn> OLDEST_FIRST = Comparator.comparingLong(turn -> turn.age);

  private final RouterEnvironment.Timer timer;
  private final LongSupplier distanceNanos;

  // Guarded by this, like the fields of lines and turns.
  private final Map<ByteString, Line> lines = new HashMap<>();
  private final Queue<Turn> granted = new ArrayDeque<>();
  private boolean starting;

  public AttemptQueue(RouterEnvironment.Timer timer) {
    this(timer, () -> 0);
  }

  /**
   * @param distanceNanos the round trip by which a turn grows
   */
  public AttemptQueue(RouterEnvironment.Timer timer, LongSupplier distanceNanos) {
    this.timer = timer;
    this.distanceNanos = distanceNanos;
  }

  /** The turns that have or want one key. */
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

    /** Those that nothing but their other keys may hold up. */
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

  /** One attempt's place in the queue. */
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

    /** Completes with false if the turn has not come in time. */
    public CompletableFuture<Boolean> begun() {
      return begun;
    }

    /** The attempt sends no more Commits. */
    void leaveSharedKeys() {
      synchronized (AttemptQueue.this) {
        release(this, false);
      }
      startGranted();
    }

    /** The attempt's locks are gone, or it can do no more about them. It may be repeated. */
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
   * @param age lower = older; no two waiting turns may have the same
   * @param toLock none of them is in {@code toShare}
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

  /** In a loop, because attempts that fail at once would otherwise nest as deep as the queue. */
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

  /** The number of keys that some attempt has or wants. */
  synchronized int keys() {
    return lines.size();
  }
}
