package dev.flotilla.redis.lane;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A queue of jobs that has one batch in flight, or several just after a merge or a split. */
final class Lane {
  private static final int MAX_JOBS = 256;

  /** Of the arguments of a batch. A larger job runs alone. */
  private static final int MAX_BYTES = 1 << 20;

  private static final int MAX_KEYS = 4096;

  private static final long CLAIMING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Deque<Job> queue = new ArrayDeque<>(1);
  private @Nullable Lane mergedInto;
  private int batches;

  /** The length of the queue that the next batch waits for. */
  private int awaited;

  private boolean conflicted;
  private long conflictNanos;

  /** This lane, or the one that has taken its place. */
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

  /** Both must be current. They share no key and no connection, so any order of jobs is right. */
  Lane merge(Lane other) {
    if (other == this) {
      return this;
    }
    if (other.queue.size() > queue.size()) {
      return other.merge(this);
    }
    queue.addAll(other.queue);
    other.queue.clear();
    batches += other.batches;
    other.mergedInto = this;
    if (other.conflicted && (!conflicted || other.conflictNanos - conflictNanos > 0)) {
      noteConflict(other.conflictNanos);
    }
    return this;
  }

  void add(Job job) {
    queue.addLast(job);
  }

  /** Takes back jobs that a batch leaves to the next. */
  void putBack(List<Job> jobs) {
    jobs.reversed().forEach(queue::addFirst);
  }

  boolean isReady() {
    return batches == 0 && !queue.isEmpty() && queue.size() >= awaited;
  }

  /** Holds the next batch back for more jobs. False if it is empty or full, and does not wait. */
  boolean linger(int moreJobs) {
    awaited = queue.isEmpty() ? 0 : Math.min(MAX_JOBS, queue.size() + moreJobs);
    return queue.size() < awaited;
  }

  void stopLingering() {
    awaited = 0;
  }

  /** The jobs of the next batch; at least one. */
  List<Job> take() {
    awaited = 0;
    List<Job> jobs = new ArrayList<>(Math.min(queue.size(), MAX_JOBS));
    long bytes = 0;
    int keys = 0;
    do {
      Job job = queue.getFirst();
      bytes += job.bytes();
      keys += job.keys.size();
      if (!jobs.isEmpty() && (job.sharesNoBatch() || bytes > MAX_BYTES || keys > MAX_KEYS)) {
        break;
      }
      jobs.add(queue.removeFirst());
    } while (!queue.isEmpty() && jobs.size() < MAX_JOBS && !jobs.getFirst().sharesNoBatch());
    return jobs;
  }

  /** The queued jobs have waited for a batch that was refused for long. */
  void noteDelay() {
    queue.forEach(job -> job.delayed = true);
  }

  void batchBegun() {
    batches++;
  }

  void batchEnded() {
    batches--;
  }

  void noteConflict(long nowNanos) {
    conflicted = true;
    conflictNanos = nowNanos;
  }

  /** Whether its reads claim their keys. */
  boolean claims(long nowNanos) {
    return conflicted && nowNanos - conflictNanos < CLAIMING_NANOS;
  }
}
