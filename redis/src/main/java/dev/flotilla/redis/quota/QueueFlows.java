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
 * The directed graph of the moves between queues that a balancer has seen under overfull quotas.
 * Elements on a cycle, such as jobs that are retried, can move for ever without draining anything.
 * Recording a move twice changes nothing, so a job may run again. Thread-safe.
 */
public final class QueueFlows {
  /** A larger graph is forgotten. Two rounds through a cycle reveal that cycle again. */
  private static final int MAX_BYTES = 256 << 10;

  /** An older graph is forgotten too, or a single retried job would stop its queue for good. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int ENTRY_BYTES = 100;

  /** Only keys that have been a source are nodes, which leaves out the records of single jobs. */
  private final Map<ByteString, Set<ByteString>> targetsBySource = new LinkedHashMap<>();

  private final LongSupplier nanoTime;
  private long bytes;
  private long sinceNanos;

  public QueueFlows(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records a move, and returns whether its elements can come back to the source. */
  synchronized boolean addAndFindCycle(ByteString source, Set<ByteString> targets) {
    if (targets.isEmpty()) {
      return false;
    }
    long now = nanoTime.getAsLong();
    if (bytes == 0 || bytes > MAX_BYTES || now - sinceNanos > MAX_AGE_NANOS) {
      sinceNanos = now;
      targetsBySource.clear();
      bytes = 0;
    }
    bytes += targetsBySource.containsKey(source) ? 0 : ENTRY_BYTES + source.size();
    Set<ByteString> edges = targetsBySource.computeIfAbsent(source, _ -> new LinkedHashSet<>());
    Deque<ByteString> open = new ArrayDeque<>();
    for (ByteString target : targets) {
      if (targetsBySource.containsKey(target)) {
        bytes += edges.add(target) ? ENTRY_BYTES + target.size() : 0;
        open.add(target);
      }
    }
    Set<ByteString> reached = new LinkedHashSet<>();
    while (!open.isEmpty()) {
      ByteString next = open.remove();
      if (reached.add(next)) {
        open.addAll(targetsBySource.getOrDefault(next, Set.of()));
      }
    }
    return reached.contains(source);
  }
}
