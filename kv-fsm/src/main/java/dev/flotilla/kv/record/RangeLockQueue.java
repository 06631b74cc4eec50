package dev.flotilla.kv.record;

import dev.flotilla.common.range.KeyPatterns;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.KeyPattern;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Decides whose turn it is to take a range lock, so that nobody starves. Writers that a lock has
 * refused get a pause without one. Flushes and handovers come next, and then the oldest attempt.
 *
 * <p>Only probes ask this queue, so it is not replicated, and no log entry's result depends on it.
 */
public final class RangeLockQueue {
  private static final int MAX_ENTRIES = 256;
  private static final long MAX_PAUSE_MILLIS = 1_000;
  private static final WaitDie OLDEST = new WaitDie(-1, Attempt.getDefaultInstance());

  /** What needs range locks to be absent. It keeps its place until it asks again. */
  public enum Exclusive {
    FLUSH(1_000),
    HANDOVER(250);

    private final long placeMillis;

    Exclusive(long placeMillis) {
      this.placeMillis = placeMillis;
    }
  }

  private record Pause(List<KeyPattern> patterns, long fromMillis, long heldMillis, int factor) {
    boolean lasts(long nowMillis, int otherFactor) {
      long millis = heldMillis * Math.max(1, Math.min(factor, otherFactor));
      return nowMillis < fromMillis + Math.min(millis, MAX_PAUSE_MILLIS);
    }
  }

  private record Waiter(
      List<KeyPattern> patterns, WaitDie priority, long untilMillis, BooleanSupplier isStuck) {}

  private final Set<Attempt> haveRefused = new HashSet<>();
  private final Deque<Pause> pauses = new ArrayDeque<>();

  /** The waiters by their attempt or their {@link Exclusive}, in the order of their last try. */
  private final SequencedMap<Object, Waiter> waiters = new LinkedHashMap<>();

  void clear() {
    haveRefused.clear();
    pauses.clear();
    waiters.clear();
  }

  void recordRefusal(Attempt holder) {
    haveRefused.add(holder);
  }

  /** Starts a pause if the lock has refused a request. */
  public void onEnded(Attempt holder, RangeLockRecord lock, long nowMillis, int pauseFactor) {
    if (haveRefused.remove(holder)) {
      // Timestamps are rounded down to milliseconds.
      long heldMillis = Math.min(nowMillis - lock.createdAtMillis() + 1, MAX_PAUSE_MILLIS);
      pauses.addLast(new Pause(lock.patterns(), nowMillis, heldMillis, pauseFactor));
      if (pauses.size() > MAX_ENTRIES) {
        pauses.removeFirst();
      }
    }
  }

  /**
   * Keeps an attempt's place until a time.
   *
   * @param isStuck whether it still waits for a long transaction, so that others may overtake it
   */
  public void add(
      WaitDie priority, List<KeyPattern> patterns, long untilMillis, BooleanSupplier isStuck) {
    put(priority.attempt(), new Waiter(patterns, priority, untilMillis, isStuck));
  }

  public void add(Exclusive step, List<KeyPattern> patterns, long nowMillis) {
    put(step, new Waiter(patterns, OLDEST, nowMillis + step.placeMillis, () -> false));
  }

  private void put(Object name, Waiter waiter) {
    waiters.putLast(name, waiter);
    if (waiters.size() > MAX_ENTRIES) {
      waiters.pollFirstEntry();
    }
  }

  public void remove(Attempt attempt) {
    waiters.remove(attempt);
  }

  public void remove(Exclusive step) {
    waiters.remove(step);
  }

  public boolean hasTurn(
      WaitDie priority, List<KeyPattern> patterns, int pauseFactor, long nowMillis) {
    pauses.removeIf(pause -> !pause.lasts(nowMillis, pause.factor));
    waiters.values().removeIf(waiter -> waiter.untilMillis <= nowMillis);
    return pauses.stream()
            .filter(pause -> pause.lasts(nowMillis, pauseFactor))
            .noneMatch(pause -> KeyPatterns.overlap(pause.patterns, patterns))
        && waiters.values().stream()
            .filter(waiter -> waiter.priority.isOlderThan(priority))
            .filter(waiter -> KeyPatterns.overlap(waiter.patterns, patterns))
            .allMatch(waiter -> waiter.isStuck.getAsBoolean());
  }
}
