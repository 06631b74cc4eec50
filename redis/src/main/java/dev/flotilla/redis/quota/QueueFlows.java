package dev.flotilla.redis.quota;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A directed graph of the element moves between queue keys that a balancer has seen while their
 * storage quota was far exceeded. A move takes elements from a source key and adds to target keys,
 * as LMOVE does.
 *
 * <p>A command that drains a queue may add data despite the quota. But elements in a cycle, such as
 * retried tasks, can move indefinitely without draining any queue, so a move within a cycle may add
 * only little data. Recording a move is idempotent, so a command may be re-executed. Thread-safe.
 */
public final class QueueFlows {
  /**
   * The size above which the graph is cleared. A cycle is detected again after two trips around it:
   * the first adds its keys as vertices, and the second adds the edges.
   */
  private static final int MAX_BYTES = 256 << 10;

  /**
   * The age at which the graph is cleared. Otherwise a single retried task would leave a cycle in
   * the graph, and the quota could reject that queue's moves forever.
   */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int ENTRY_BYTES = 100;

  /**
   * The adjacency lists. Only keys that have been a source are vertices, which excludes the keys
   * that hold the data of individual tasks.
   */
  private final Map<ByteString, Set<ByteString>> targetsBySource = new LinkedHashMap<>();

  private final LongSupplier nanoTime;
  private long bytes;
  private long clearedAtNanos;

  public QueueFlows(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records a move, and returns whether its elements can come back to the source. */
  synchronized boolean addAndFindCycle(ByteString source, Set<ByteString> targets) {
    if (targets.isEmpty()) {
      return false;
    }
    long now = nanoTime.getAsLong();
    if (bytes == 0 || bytes > MAX_BYTES || now - clearedAtNanos > MAX_AGE_NANOS) {
      clearedAtNanos = now;
      targetsBySource.clear();
      bytes = 0;
    }
    bytes += targetsBySource.containsKey(source) ? 0 : ENTRY_BYTES + source.size();
    Set<ByteString> edges = targetsBySource.computeIfAbsent(source, _ -> new LinkedHashSet<>());
    Deque<ByteString> frontier = new ArrayDeque<>();
    for (ByteString target : targets) {
      if (targetsBySource.containsKey(target)) {
        bytes += edges.add(target) ? ENTRY_BYTES + target.size() : 0;
        frontier.add(target);
      }
    }
    Set<ByteString> reached = new LinkedHashSet<>();
    while (!frontier.isEmpty()) {
      ByteString next = frontier.remove();
      if (reached.add(next)) {
        frontier.addAll(targetsBySource.getOrDefault(next, Set.of()));
      }
    }
    return reached.contains(source);
  }
}
