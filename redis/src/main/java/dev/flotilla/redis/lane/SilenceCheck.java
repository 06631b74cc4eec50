package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.RecentKeys;
import dev.flotilla.redis.job.Assignment;
import dev.flotilla.redis.job.Job;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@linkplain RollCalls#isSilent silent} groups of one {@link LaneBatch}. The jobs that
 * need such a group wait for it apart from the lane and without locks, so that their keys in other
 * groups stay usable. That changes no result, because every commit validates its reads.
 */
final class SilenceCheck {
  /** So many pipelined jobs are bulk work, which a stall would cut into many small batches. */
  private static final int MIN_BULK_JOBS = 64;

  private static final int BULK_JOBS_PER_SINGLE_JOB = 8;
  private static final int MIN_HOT_REPEATS = 2;

  private final BatchContext context;

  /** The groups that the batch has waited for. One that is only slow must not starve it. */
  private final BitSet awaitedGroups = new BitSet(0);

  /** One key in each group that {@link #listedJobs} need. */
  private List<ByteString> sampleKeys = List.of();

  private List<Job> listedJobs = List.of();

  SilenceCheck(BatchContext context) {
    this.context = context;
  }

  /** Makes sure that a silent group will be noticed, if it could hold up other jobs. */
  void monitorGroups(List<Job> jobs, RecentKeys sharedKeys) {
    if (!isBulk(jobs) && hasHotKey(jobs, sharedKeys) && sampleKeys(jobs).size() > 1) {
      sampleKeys.forEach(context.recordCache::monitor);
    }
  }

  /** Pipelines often share some key by chance, which is not worth constant roll calls. */
  private boolean hasHotKey(List<Job> jobs, RecentKeys sharedKeys) {
    for (Job job : jobs) {
      for (Assignment key : job.assignments) {
        if (key.jobs > 1
            && (!isPipelined(job)
                || sharedKeys.recordWrite(key.key, context.nanoTime()) >= MIN_HOT_REPEATS)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isPipelined(Job job) {
    return job.source.assignment.jobs > 1;
  }

  /**
   * Returns a key of a silent group that was not awaited yet. Returns null if all groups are
   * silent, and for blocking commands, because later ones must not overtake them.
   */
  @Nullable ByteString findKey(List<Job> jobs) {
    if (!context.recordCache.hasSilentGroups()
        || isBulk(jobs)
        || jobs.stream().anyMatch(Job::mayBlock)) {
      return null;
    }
    List<ByteString> keys = sampleKeys(jobs);
    List<ByteString> silent = keys.stream().filter(context.recordCache::isSilent).toList();
    return silent.size() < keys.size()
        ? silent.stream()
            .filter(key -> !awaitedGroups.get(context.groupOf(key)))
            .findFirst()
            .orElse(null)
        : null;
  }

  void markAwaited(ByteString key) {
    awaitedGroups.set(context.groupOf(key));
  }

  /** Returns whether several jobs, in the batch or behind it, use one of its keys. */
  static boolean sharesKeys(List<Job> jobs) {
    for (Job job : jobs) {
      for (int i = 0; i < job.assignments.size(); i++) {
        if (job.assignments.get(i).jobs > 1) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isBulk(List<Job> jobs) {
    // The last job of a pipeline looks like a single command if the others were in another batch.
    return jobs.size() >= MIN_BULK_JOBS
        && jobs.stream().filter(job -> !isPipelined(job)).count()
            <= jobs.size() / BULK_JOBS_PER_SINGLE_JOB;
  }

  /** Returns one key in each group that the jobs need. */
  @SuppressWarnings("ReferenceEquality") // A batch replaces its list when its jobs change.
  List<ByteString> sampleKeys(List<Job> jobs) {
    if (jobs != listedJobs) {
      Map<Integer, ByteString> byGroup = new LinkedHashMap<>();
      jobs.forEach(job -> job.keys.forEach(key -> byGroup.putIfAbsent(context.groupOf(key), key)));
      sampleKeys = List.copyOf(byGroup.values());
      listedJobs = jobs;
    }
    return sampleKeys;
  }
}
