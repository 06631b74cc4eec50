package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.Lookup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A queue of jobs that share keys or connections. It runs one batch at a time, except after lanes
 * have merged, or a batch has split or stalled.
 */
final class Lane {
  /** Ties a key or a connection to a lane while it has jobs there. */
  static final class Assignment {
    /** Empty for a connection. */
    final ByteString key;

    @Nullable Lane lane;
    int jobs;

    /** How many stalled jobs the later jobs of this key or connection must wait for. */
    int holds;

    /** Identifies the last batch that counted this key. */
    private @Nullable Object countedFor;

    Assignment(ByteString key) {
      this.key = key;
    }
  }

  private enum Order {
    BLOCKING_JOBS,
    ALL_JOBS
  }

  private static final int MAX_JOBS = 256;
  private static final int MAX_ARGUMENT_BYTES = 1 << 20;
  private static final int MAX_KEYS = 4096;
  private static final long RESERVING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Deque<Job> queue = new ArrayDeque<>(1);

  /** The jobs that {@link #take} has skipped, in order. They precede those in the queue. */
  private final List<Job> deferred = new ArrayList<>();

  /** The connections and keys on which no job, or no blocking job, may pass a deferred one. */
  private Map<Assignment, Order> ordered = Map.of();

  private @Nullable Lane mergedInto;
  private @Nullable Long conflictNanos;

  /** The batches in flight that have not stalled. */
  int activeBatches;

  /** The queue length that the next batch waits for. */
  private int lingersFor;

  /** This lane, or the one that it was merged into. */
  Lane current() {
    Lane current = this;
    while (current.mergedInto != null) {
      current = current.mergedInto;
    }
    if (current != this) {
      mergedInto = current;
    }
    return current;
  }

  /** Merges two current lanes. They share no key or connection, so any job order is valid. */
  Lane merge(Lane other) {
    if (other == this) {
      return this;
    }
    if (other.queue.size() + other.deferred.size() > queue.size() + deferred.size()) {
      return other.merge(this);
    }
    other.requeueDeferred();
    queue.addAll(other.queue);
    other.queue.clear();
    activeBatches += other.activeBatches;
    other.mergedInto = this;
    if (other.conflictNanos != null) {
      noteConflict(other.conflictNanos);
    }
    return this;
  }

  void add(Job job) {
    queue.addLast(job);
  }

  /** Takes back jobs that a batch leaves to the next. */
  void putBack(List<Job> jobs) {
    requeueDeferred();
    jobs.reversed().forEach(queue::addFirst);
  }

  void requeueDeferred() {
    while (!deferred.isEmpty()) {
      queue.addFirst(deferred.removeLast());
    }
    ordered = Map.of();
  }

  boolean isReady() {
    return activeBatches == 0 && !queue.isEmpty() && queue.size() >= lingersFor;
  }

  /** Delays the next batch until more jobs have come. Returns false if it is empty or full. */
  boolean linger(int moreJobs) {
    lingersFor = queue.isEmpty() ? 0 : Math.min(MAX_JOBS, queue.size() + moreJobs);
    return queue.size() < lingersFor;
  }

  void stopLingering() {
    lingersFor = 0;
  }

  /** Removes the jobs of the next batch. The list is empty if all jobs must wait. */
  List<Job> take() {
    lingersFor = 0;
    List<Job> jobs = new ArrayList<>(Math.min(queue.size(), MAX_JOBS));
    long bytes = 0;
    int keys = 0;
    Object batch = new Object();
    while (!queue.isEmpty() && jobs.size() < MAX_JOBS) {
      Job job = queue.getFirst();
      Assignment obstacle = obstacleOf(job);
      if (obstacle != null) {
        defer(queue.removeFirst(), obstacle);
        continue;
      }
      bytes += job.bytes;
      for (Assignment key : job.assignments) {
        keys += batch.equals(key.countedFor) ? 0 : 1;
        key.countedFor = batch;
      }
      int maxKeys = job.isProbe ? Lookup.MAX_KEYS : MAX_KEYS;
      boolean fits = bytes <= MAX_ARGUMENT_BYTES && keys <= maxKeys && !job.runsAlone();
      if (!jobs.isEmpty() && (!fits || jobs.getFirst().runsAlone())) {
        break;
      }
      jobs.add(queue.removeFirst());
    }
    return jobs;
  }

  /** The connection or key for which the job must wait, or null. */
  private @Nullable Assignment obstacleOf(Job job) {
    Assignment connection = job.source.assignment;
    if (job.suspended || connection.holds > 0 || ordered.containsKey(connection)) {
      return connection;
    }
    for (Assignment key : job.assignments) {
      Order order = ordered.get(key);
      if (key.holds > 0 || order == Order.ALL_JOBS || (order != null && job.mayBlock())) {
        return key;
      }
    }
    return null;
  }

  /**
   * Other connections may pass a deferred job, except that blocked clients keep their order, and
   * that a job which has to wait for a second key could starve.
   */
  private void defer(Job job, Assignment obstacle) {
    ordered = deferred.isEmpty() ? new LinkedHashMap<>() : ordered;
    deferred.add(job);
    ordered.put(job.source.assignment, Order.ALL_JOBS);
    if (obstacle != job.source.assignment) {
      List<Assignment> keys = Objects.requireNonNullElse(job.firstObstacles, job.assignments);
      job.firstObstacles =
          keys.stream().filter(key -> key.holds > 0 || ordered.containsKey(key)).toList();
      if (job.firstObstacles.isEmpty()) {
        job.assignments.forEach(key -> ordered.put(key, Order.ALL_JOBS));
      } else if (job.mayBlock() && !job.isProbe) {
        job.assignments.forEach(key -> ordered.putIfAbsent(key, Order.BLOCKING_JOBS));
      }
    }
  }

  /** Marks the jobs that have waited for a batch that kept failing. */
  void noteDelay(boolean batchHasStalled) {
    (batchHasStalled ? deferred : queue).forEach(job -> job.delayed = true);
  }

  void noteConflict(long nanos) {
    if (conflictNanos == null || nanos - conflictNanos > 0) {
      conflictNanos = nanos;
    }
  }

  /** Whether the lane's batches reserve the keys that they read, because of a recent conflict. */
  boolean reservesKeys(long nowNanos) {
    return conflictNanos != null && nowNanos - conflictNanos < RESERVING_NANOS;
  }
}
