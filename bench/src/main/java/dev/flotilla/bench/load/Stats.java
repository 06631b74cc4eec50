package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/**
 * A load generator's counters and latency histograms for one interval. This class is thread-safe.
 * Each load thread has its own instance, which is drained once per second, so the lock is rarely
 * contended.
 */
public final class Stats {
  private static final int MAX_GROUPS = 1_024;
  private static final long MAX_LATENCY_NANOS = 60_000_000_000L;

  /** The maximum number of distinct error codes. Further codes are counted as OTHERS. */
  private static final int MAX_CODES = 64;

  /** The number of failures with one error code, and the first such failure. */
  public record Failures(long count, OperationFailure first) {}

  private final Map<LoadOperation.Kind, Histogram> latencies =
      new EnumMap<>(LoadOperation.Kind.class);
  private final Map<String, Failures> failures = new TreeMap<>();
  private final long[] successCountByGroup = new long[MAX_GROUPS];
  private long conflicts;
  private long scheduled;
  private long dropped;
  private long backlogSize;

  private static Histogram histogram() {
    return new Histogram(1_000, MAX_LATENCY_NANOS, 3);
  }

  /**
   * Records a successful operation.
   *
   * @param group the Raft group that served the operation, or 0 if unknown
   */
  public synchronized void recordSuccess(LoadOperation.Kind kind, long latencyNanos, int group) {
    latencies
        .computeIfAbsent(kind, _ -> histogram())
        .recordValue(Math.clamp(latencyNanos, 0, MAX_LATENCY_NANOS));
    successCountByGroup[group >= 0 && group < MAX_GROUPS ? group : 0]++;
  }

  /** Counts a failure. Conflicts of conditional writes are expected and counted separately. */
  public synchronized void recordFailure(OperationFailure failure) {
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
   * Counts an operation that an open-loop load has scheduled.
   *
   * @param accepted whether the operation got a free client or a place in the backlog (the bounded
   *     queue of operations that wait for one), rather than being dropped
   */
  synchronized void scheduled(boolean accepted) {
    scheduled++;
    dropped += accepted ? 0 : 1;
  }

  synchronized void backlogSize(long operations) {
    backlogSize = operations;
  }

  /**
   * Adds the other instance's statistics to this one, and resets them there, except for the backlog
   * size.
   */
  synchronized void drainFrom(Stats other) {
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
        successCountByGroup[group] += other.successCountByGroup[group];
        other.successCountByGroup[group] = 0;
      }
      conflicts += other.conflicts;
      scheduled += other.scheduled;
      dropped += other.dropped;
      backlogSize += other.backlogSize;
      other.conflicts = 0;
      other.scheduled = 0;
      other.dropped = 0;
    }
  }

  /** Returns the latencies of all successful operations, in nanoseconds. */
  public synchronized Histogram latencies() {
    Histogram all = histogram();
    latencies.values().forEach(all::add);
    return all;
  }

  /** Returns the latencies in nanoseconds for each kind of operation that occurred. */
  public synchronized Map<LoadOperation.Kind, Histogram> latenciesByKind() {
    return new EnumMap<>(latencies);
  }

  public synchronized long successes() {
    return latencies.values().stream().mapToLong(Histogram::getTotalCount).sum();
  }

  /** Returns the non-zero success counts by group id, where 0 means an unknown group. */
  public synchronized Map<Integer, Long> successesByGroup() {
    Map<Integer, Long> result = new TreeMap<>();
    for (int group = 0; group < MAX_GROUPS; group++) {
      if (successCountByGroup[group] > 0) {
        result.put(group, successCountByGroup[group]);
      }
    }
    return result;
  }

  /** Returns the failures by error code. */
  public synchronized Map<String, Failures> failures() {
    return new TreeMap<>(failures);
  }

  public synchronized long failureCount() {
    return failures.values().stream().mapToLong(Failures::count).sum();
  }

  /** Returns the number of conditional writes that lost a race. */
  public synchronized long conflicts() {
    return conflicts;
  }

  /** Returns the number of operations that open loops have scheduled. */
  public synchronized long scheduled() {
    return scheduled;
  }

  /** Returns the number of scheduled operations that were dropped because the backlog was full. */
  public synchronized long dropped() {
    return dropped;
  }

  /** Returns the number of scheduled operations that are waiting for a free client. */
  public synchronized long backlogSize() {
    return backlogSize;
  }
}
