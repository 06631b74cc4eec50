package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.CommitSizing;
import dev.flotilla.redis.job.Assignment;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.waiting.Waiter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue of jobs (Redis commands or MULTI blocks) that share keys or connections, and are executed
 * in batches. A lane runs one batch at a time, except after lanes have merged, a failing batch has
 * been split by connection, or a batch has stalled. A <i>stalled</i> batch has taken so long that
 * the lane proceeds without it, and defers only the jobs that depend on it.
 */
final class Lane implements Assignment.JobQueue {
  /** The jobs that must not overtake a deferred job: only blocking commands, or all. */
  private enum Barrier {
    BLOCKING_JOBS,
    ALL_JOBS
  }

  /** Sorts blocked commands before other jobs, which keep their order in a stable sort. */
  static final Comparator<Job> WAITERS_FIRST =
      Comparator.comparing(job -> job.waiter, Comparator.nullsLast(Waiter.BY_ARRIVAL));

  private static final int MAX_ARGUMENT_BYTES = 1 << 20;
  static final int MAX_KEYS = 4096;

  /** A commit costs each of its groups two log entries, which would outweigh fewer writes. */
  private static final int MIN_UNITS_PER_GROUP = 80;

  private static final long RESERVE_AFTER_CONFLICT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Deque<Job> queue = new ArrayDeque<>(1);

  /** The jobs that {@link #take} has skipped, in order. They precede those in the queue. */
  private final List<Job> deferred = new ArrayList<>();

  /** The connections and keys on which later jobs must not overtake a deferred job. */
  private Map<Assignment, Barrier> barriers = Map.of();

  private @Nullable Lane mergedInto;
  private @Nullable Long lastConflictNanos;

  /** The number of batches in flight that have not stalled. */
  int activeBatches;

  /** The active batches that wait in the admission queue, which are told of each later job. */
  final List<Consumer<Job>> queuedBatches = new ArrayList<>(0);

  /** The queue length that the next batch waits for, or 0 if the batch is not being delayed. */
  private int lingerQueueSize;

  /** Returns this lane, or the lane that it has been merged into (the find of union-find). */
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

  /**
   * Merges two lanes that have not been merged away, and returns the surviving one. The lanes share
   * no key or connection, so their jobs may be interleaved in any order.
   */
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
    queuedBatches.addAll(other.queuedBatches);
    other.mergedInto = this;
    if (other.lastConflictNanos != null) {
      recordConflict(other.lastConflictNanos);
    }
    return this;
  }

  void add(Job job) {
    queue.addLast(job);
    for (int i = 0; i < queuedBatches.size(); i++) {
      queuedBatches.get(i).accept(job);
    }
  }

  /** Records that a batch has to wait for admission, ahead of the queued jobs. */
  void onQueued(Consumer<Job> batch, int maxJobs) {
    queuedBatches.add(batch);
    queue.stream().limit(maxJobs).forEach(batch);
  }

  Stream<Job> queuedJobs() {
    return queue.stream();
  }

  /** Returns jobs that a batch did not process to the front of the queue. */
  void putBack(List<Job> jobs) {
    requeueDeferred();
    jobs.reversed().forEach(queue::addFirst);
  }

  /**
   * Removes and returns those of the woken jobs that are queued and may run now. One that must wait
   * is not overtaken by later ones on its keys.
   */
  List<Job> takeWoken(List<Job> oldestFirst) {
    Set<Job> queued = new LinkedHashSet<>(queue);
    Set<Job> taken = new LinkedHashSet<>();
    Set<ByteString> awaited = new LinkedHashSet<>();
    for (Job job : oldestFirst) {
      if (queued.contains(job)
          && blockerOf(job) == null
          && job.keys.stream().noneMatch(awaited::contains)) {
        taken.add(job);
      } else {
        awaited.addAll(job.keys);
      }
    }
    queue.removeIf(taken::contains);
    return List.copyOf(taken);
  }

  void moveWaitersToFront() {
    List<Job> sorted = queue.stream().sorted(WAITERS_FIRST).toList();
    queue.clear();
    queue.addAll(sorted);
  }

  void requeueDeferred() {
    while (!deferred.isEmpty()) {
      queue.addFirst(deferred.removeLast());
    }
    barriers = Map.of();
  }

  boolean isReady() {
    return activeBatches == 0 && !queue.isEmpty() && queue.size() >= lingerQueueSize;
  }

  /**
   * Delays the next batch until the given number of additional jobs has arrived, so that the
   * previous batch's clients can join it with their next commands. Returns false, without a delay,
   * if the queue is empty or already fills a batch.
   */
  boolean linger(int moreJobs, int maxJobs) {
    lingerQueueSize = queue.isEmpty() ? 0 : Math.min(maxJobs, queue.size() + moreJobs);
    return queue.size() < lingerQueueSize;
  }

  void stopLingering() {
    lingerQueueSize = 0;
  }

  /**
   * Removes and returns the jobs of the next batch, which are none if all must wait. Bulk work is
   * added only up to the {@linkplain Demand#units cost} that admission has room for.
   */
  List<Job> take(int maxJobs, BatchContext context) {
    lingerQueueSize = 0;
    List<Job> jobs = new ArrayList<>(Math.min(queue.size(), maxJobs));
    long bytes = 0;
    int keys = 0;
    BitSet groups = new BitSet();
    int sizedGroups = -1;
    int bulkUnits = 0;
    Object batchToken = new Object();
    while (!queue.isEmpty() && jobs.size() < maxJobs) {
      Job job = queue.getFirst();
      Assignment blocker = blockerOf(job);
      if (blocker != null) {
        defer(queue.removeFirst(), blocker, context);
        continue;
      }
      bytes += job.bytes;
      for (Assignment key : job.assignments) {
        if (key.countOnceFor(batchToken)) {
          keys++;
          groups.set(context.groupOf(key.key));
        }
      }
      boolean isBulk = job.isBulk();
      if (isBulk && sizedGroups < groups.cardinality()) {
        sizedGroups = groups.cardinality();
        int maxUnits = context.environment.admission().bulkUnits(groups);
        bulkUnits = Math.max(maxUnits, MIN_UNITS_PER_GROUP * sizedGroups);
      }
      // A batch of probes reads its keys in one cache lookup, which has a lower key limit.
      int maxKeys = job.isProbe ? Lookup.MAX_KEYS : MAX_KEYS;
      // The commands of a pipeline on one key cost few units, but still take the engine loop's
      // time.
      boolean fitsBulk =
          Demand.unitsOf(keys, bytes) <= bulkUnits
              && jobs.size() < Math.max(bulkUnits, CommitSizing.MIN_COMMANDS);
      // A job runs alone if it is long-running, or if a Raft group has rejected its previous batch
      // and the job at fault must be found.
      boolean fits =
          bytes <= MAX_ARGUMENT_BYTES
              && keys <= maxKeys
              && !job.runsAlone()
              && (!isBulk || fitsBulk);
      if (!jobs.isEmpty() && (!fits || jobs.getFirst().runsAlone())) {
        break;
      }
      jobs.add(queue.removeFirst());
    }
    return jobs;
  }

  /** Returns the connection or key that the job must wait for, or null if the job can run. */
  private @Nullable Assignment blockerOf(Job job) {
    Assignment connection = job.source.assignment;
    if (job.awaitsPrerequisite || connection.stalledJobs > 0 || barriers.containsKey(connection)) {
      return connection;
    }
    for (Assignment key : job.assignments) {
      Barrier barrier = barriers.get(key);
      if (key.stalledJobs > 0
          || barrier == Barrier.ALL_JOBS
          || (barrier != null && job.mayBlock())) {
        return key;
      }
    }
    return null;
  }

  /**
   * Defers a job. Jobs of other connections may overtake it, with three exceptions. First, a
   * blocked command {@linkplain BatchContext#keepsTurn keeps its turn}. Second, new blocking
   * commands keep their order, unless a lock or an outage delays one. Third, a job with several
   * keys must not starve because overtaking jobs always keep one of those keys busy. So {@code
   * initialBlockers} tracks the keys that have been busy ever since the job was first deferred.
   * Once each key has been free at some point, no job may overtake it on any of its keys.
   */
  private void defer(Job job, Assignment blocker, BatchContext context) {
    barriers = deferred.isEmpty() ? new LinkedHashMap<>() : barriers;
    deferred.add(job);
    barriers.put(job.source.assignment, Barrier.ALL_JOBS);
    if (blocker != job.source.assignment) {
      List<Assignment> keys = Objects.requireNonNullElse(job.initialBlockers, job.assignments);
      job.initialBlockers =
          keys.stream().filter(key -> key.stalledJobs > 0 || barriers.containsKey(key)).toList();
      boolean isLocked = job.assignments.stream().anyMatch(key -> key.lockedJobs > 0);
      if (job.initialBlockers.isEmpty() || context.keepsTurn(job, isLocked)) {
        job.assignments.forEach(key -> barriers.put(key, Barrier.ALL_JOBS));
      } else if (isLocked || context.needsDownGroup(job.keys)) {
        job.onOutage.run();
      } else if (job.mayBlock() && !job.isProbe) {
        job.assignments.forEach(key -> barriers.putIfAbsent(key, Barrier.BLOCKING_JOBS));
      }
    }
  }

  /**
   * Marks the jobs that have waited for a batch that kept failing. A marked job is cancelled if its
   * client has disconnected, because the client has probably timed out and resent the command on a
   * new connection, so that it would run twice.
   */
  void markJobsDelayed(boolean batchHasStalled) {
    (batchHasStalled ? deferred : queue).forEach(job -> job.delayed = true);
  }

  void recordConflict(long nanos) {
    if (lastConflictNanos == null || nanos - lastConflictNanos > 0) {
      lastConflictNanos = nanos;
    }
  }

  /** Returns whether a commit has recently conflicted, so that batches reserve their keys. */
  boolean reservesKeys(long nowNanos) {
    return lastConflictNanos != null && nowNanos - lastConflictNanos < RESERVE_AFTER_CONFLICT_NANOS;
  }
}
