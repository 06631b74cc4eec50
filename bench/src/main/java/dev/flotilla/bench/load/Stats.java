package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/**
 * Counters and latencies for a period. Thread-safe. Each loop has its own instance, drained once a
 * second, so the lock is rarely contended.
 */
public final class Stats {
  private static final int MAX_GROUPS = 1_024;
  private static final long MAX_LATENCY_NANOS = 60_000_000_000L;

  /** Further error codes are counted as OTHERS, to bound the map. */
  private static final int MAX_CODES = 64;

  /** Failures with the same code, and the first of them. */
  public record Failures(long count, OperationFailure first) {}

  private final Map<LoadOperation.Kind, Histogram> latencies =
      new EnumMap<>(LoadOperation.Kind.class);
  private final Map<String, Failures> failures = new TreeMap<>();
  private final long[] groups = new long[MAX_GROUPS];
  private long conflicts;
  private long due;
  private long notStarted;
  private long waiting;

  private static Histogram histogram() {
    return new Histogram(1_000, MAX_LATENCY_NANOS, 3);
  }

  /**
   * @param group 0 when it is not known
   */
  public synchronized void succeeded(LoadOperation.Kind kind, long latencyNanos, int group) {
    latencies
        .computeIfAbsent(kind, _ -> histogram())
        .recordValue(Math.clamp(latencyNanos, 0, MAX_LATENCY_NANOS));
    groups[group >= 0 && group < MAX_GROUPS ? group : 0]++;
  }

  /** Counts a failure. Conflicts of conditional writes are expected and counted separately. */
  public synchronized void failed(OperationFailure failure) {
    if (failure.isConflict()) {
      conflicts++;
    } else {
      add(failure.code(), new Failures(1, failure));
    }
  }

  private void add(String code, Failures more) {
    boolean isFull = failures.size() >= MAX_CODES && !failures.containsKey(code);
    failures.merge(
        isFull ? "OTHERS" : code,
        more,
        (old, added) -> new Failures(old.count + added.count, old.first));
  }

  /**
   * Counts a scheduled operation of an open loop.
   *
   * @param isStarted whether there was a client or a place in the backlog for it
   */
  synchronized void due(boolean isStarted) {
    due++;
    notStarted += isStarted ? 0 : 1;
  }

  synchronized void waiting(long operations) {
    waiting = operations;
  }

  /** Adds the other instance's statistics to this one and resets them, except {@code waiting}. */
  synchronized void take(Stats other) {
    synchronized (other) {
      other.latencies.forEach((kind, more) -> {
        if (more.getTotalCount() > 0) {
          latencies.computeIfAbsent(kind, _ -> histogram()).add(more);
          more.reset();
        }
      });
      other.failures.forEach(this::add);
      other.failures.clear();
      for (int group = 0; group < MAX_GROUPS; group++) {
        groups[group] += other.groups[group];
        other.groups[group] = 0;
      }
      conflicts += other.conflicts;
      due += other.due;
      notStarted += other.notStarted;
      waiting += other.waiting;
      other.conflicts = 0;
      other.due = 0;
      other.notStarted = 0;
    }
  }

  /** Latencies of the successes in nanoseconds, all kinds together. */
  public synchronized Histogram latencies() {
    Histogram all = histogram();
    latencies.values().forEach(all::add);
    return all;
  }

  /** Latencies in nanoseconds for each kind that occurred. */
  public synchronized Map<LoadOperation.Kind, Histogram> latenciesByKind() {
    return new EnumMap<>(latencies);
  }

  public synchronized long successes() {
    return latencies.values().stream().mapToLong(Histogram::getTotalCount).sum();
  }

  /** Omits groups without successes. Group 0 = unknown. */
  public synchronized Map<Integer, Long> successesByGroup() {
    Map<Integer, Long> result = new TreeMap<>();
    for (int group = 0; group < MAX_GROUPS; group++) {
      if (groups[group] > 0) {
        result.put(group, groups[group]);
      }
    }
    return result;
  }

  /** By code. */
  public synchronized Map<String, Failures> failures() {
    return new TreeMap<>(failures);
  }

  public synchronized long failureCount() {
    return failures.values().stream().mapToLong(Failures::count).sum();
  }

  /** Conditional writes that lost the race. */
  public synchronized long conflicts() {
    return conflicts;
  }

  /** Operations scheduled by open loops. */
  public synchronized long due() {
    return due;
  }

  /** Scheduled operations dropped because the backlog was full. */
  public synchronized long notStarted() {
    return notStarted;
  }

  /** Operations that are due and wait for a free client. */
  public synchronized long waiting() {
    return waiting;
  }
}
