package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.job.Assignment;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.waiting.Waiter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Assigns jobs to {@linkplain Lane lanes}. A job joins the lane of its connection and its keys, and
 * if these are different lanes, they are merged. Lanes provide ordering and avoid conflicts, but
 * isolation comes from the optimistic validation at commit.
 */
final class Lanes {
  private static final int MIN_CLIENTS_TO_LINGER = 4;
  private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_COMMON_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final BatchContext context;
  private final KeysInUse keysInUse;
  private final Consumer<Lane> onReady;
  private final Map<ByteString, Assignment> keys = new HashMap<>();

  /** Probes use separate lanes, so that they do not wait for the commits of their keys. */
  private final Map<ByteString, Assignment> probedKeys = new HashMap<>();

  /** The lane in which pipelines commit as one batch while they cannot share a commit. */
  private final Lane common = new Lane();

  Lanes(BatchContext context, KeysInUse keysInUse, Consumer<Lane> onReady) {
    this.context = context;
    this.keysInUse = keysInUse;
    this.onReady = onReady;
  }

  /** Returns the job's lane, to which its keys and connection belong until {@link #release}. */
  Lane assign(Job job) {
    job.assignments = new ArrayList<>(job.keys.size());
    Lane lane = merge(null, job.source.assignment);
    for (ByteString key : job.keys) {
      lane = merge(lane, addKey(job, key));
    }
    lane = lane == null ? newLane(job) : lane;
    for (Assignment assignment : job.assignments) {
      assignment.lane = lane;
    }
    job.source.assignment.lane = lane;
    job.source.hasLongPipeline |= ++job.source.assignment.jobs > Demand.MAX_SMALL_KEYS;
    return lane;
  }

  private Assignment addKey(Job job, ByteString key) {
    Assignment assignment = (job.isProbe ? probedKeys : keys).computeIfAbsent(key, Assignment::new);
    if (assignment.jobs++ == 0 && !job.isProbe) {
      // Let other threads see that the key has commands in flight.
      keysInUse.acquire(key);
    }
    job.assignments.add(assignment);
    return assignment;
  }

  boolean isAnyInOtherLane(List<ByteString> names, Lane lane) {
    return names.stream()
        .map(keys::get)
        .anyMatch(
            key -> key != null && key.lane instanceof Lane other && !other.current().equals(lane));
  }

  boolean isCommon(Lane lane) {
    return common.current().equals(lane);
  }

  void mergeWithCommon(Lane lane) {
    var _ = lane.merge(common.current());
  }

  /** Adds keys to a job, and merges their lanes with the job's. */
  void assignUndeclared(Job job, List<ByteString> undeclared, Lane lane) {
    for (ByteString key : undeclared) {
      Assignment assignment = addKey(job, key);
      assignment.lane = merge(lane.current(), assignment);
    }
  }

  /** Submits woken commands, merges their lanes with this one, and returns their jobs. */
  List<Job> joinWaiters(Collection<Waiter> waiters, Lane lane) {
    context.blockedClients.runWoken();
    List<Job> jobs = new ArrayList<>(waiters.size());
    for (Waiter waiter : waiters) {
      if (waiter.currentRun instanceof Job job) {
        var _ = merge(lane.current(), job.source.assignment);
        jobs.add(job);
      }
    }
    return jobs;
  }

  private static @Nullable Lane merge(@Nullable Lane current, Assignment assignment) {
    Lane other = (Lane) assignment.lane;
    if (other == null) {
      return current;
    }
    return current == null ? other.current() : current.merge(other.current());
  }

  /**
   * Creates a lane for the job. Empty lanes are discarded, so a new lane gets its keys' last
   * conflict times from {@code speculativeReads}, which remembers them.
   */
  private Lane newLane(Job job) {
    Lane lane = new Lane();
    if (job.mayWrite() && context.speculativeReads.hasConflicts()) {
      long now = context.nanoTime();
      for (ByteString key : job.keys) {
        Long conflictNanos = context.speculativeReads.lastConflict(key, now);
        if (conflictNanos != null) {
          lane.recordConflict(conflictNanos);
        }
      }
    }
    return lane;
  }

  /**
   * Removes finished jobs from their lane. Returns the number of clients that will probably send
   * their next command immediately.
   */
  int release(List<Job> jobs) {
    int returningClients = 0;
    for (Job job : jobs) {
      if (--job.source.assignment.jobs == 0) {
        job.source.assignment.lane = null;
        job.source.hasLongPipeline = false;
        returningClients += job.mayBlock() ? 0 : 1;
      }
      for (Assignment assignment : job.assignments) {
        if (--assignment.jobs == 0 && job.isProbe) {
          probedKeys.remove(assignment.key);
        } else if (assignment.jobs == 0) {
          keys.remove(assignment.key);
          keysInUse.release(assignment.key);
        }
      }
    }
    return returningClients;
  }

  /**
   * Delays the lane's next batch until most clients of the previous batch have sent their next
   * command. Otherwise the batch would start with only the clients that queued during the previous
   * commit. A hot key's clients would then take turns in two halves, and need two commits instead
   * of one. The clients of the common lane send whole pipelines, which take longer to arrive.
   */
  void linger(Lane lane, int returningClients, int batchJobs, long batchNanos) {
    boolean isCommon = isCommon(lane);
    int returningJobs = isCommon ? batchJobs : returningClients;
    long nanos = Math.min(isCommon ? MAX_COMMON_LINGER_NANOS : MAX_LINGER_NANOS, batchNanos / 3);
    if (returningClients >= MIN_CLIENTS_TO_LINGER
        && nanos > 0
        && lane.linger(returningJobs * 3 / 4, context.commandsPerCommit())) {
      context.schedule(
          nanos,
          () -> {
            lane.current().stopLingering();
            scheduleIfReady(lane.current());
          });
    }
  }

  /** Schedules the lane's next batch, if the lane is ready for one. */
  void scheduleIfReady(Lane lane) {
    if (lane.isReady()) {
      onReady.accept(lane);
    }
  }

  boolean isEmpty() {
    return keys.isEmpty() && probedKeys.isEmpty();
  }
}
