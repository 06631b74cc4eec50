package dev.flotilla.redis.lane;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The jobs of one batch, from leaving their lane's queue to their end. The router asks about them
 * on other threads, so the list is replaced and never changed.
 */
final class BatchJobs {
  private final Lanes lanes;
  private final Lane lane;
  private volatile List<Job> jobs;

  BatchJobs(Lanes lanes, Lane lane, List<Job> jobs) {
    this.lanes = lanes;
    this.lane = lane;
    this.jobs = jobs;
    lane.current().batchBegun();
  }

  List<Job> list() {
    return jobs;
  }

  int size() {
    return jobs.size();
  }

  Job first() {
    return jobs.getFirst();
  }

  Lane lane() {
    return lane.current();
  }

  /** Leaves the other jobs to the next batch. */
  void keepOnly(int count) {
    if (count < jobs.size()) {
      lane().putBack(jobs.subList(count, jobs.size()));
      jobs = List.copyOf(jobs.subList(0, count));
    }
  }

  /** The jobs before a lengthy one do not wait for it, and it leaves those behind it. */
  void raise(int index, JobPace pace) {
    jobs.get(index).pace = pace;
    if (pace.isLengthy()) {
      keepOnly(Math.max(1, index));
    }
  }

  /** Hands the jobs of each connection to a batch of their own. Empty if there is only one. */
  List<BatchJobs> splitByConnection() {
    Map<JobSource, List<Job>> pieces = new LinkedHashMap<>();
    jobs.forEach(job -> pieces.computeIfAbsent(job.caller, _ -> new ArrayList<>()).add(job));
    if (pieces.size() == 1) {
      return List.of();
    }
    jobs = List.of();
    return pieces.values().stream().map(piece -> new BatchJobs(lanes, lane, piece)).toList();
  }

  /** See {@link Job#isGivenUp}. */
  int countGivenUp(boolean refusedForLong) {
    int count = 0;
    for (Job job : jobs) {
      count += job.isGivenUp(refusedForLong) ? 1 : 0;
    }
    return count;
  }

  /** Refuses the jobs that are given up, and those behind them on their connections. */
  void dropGivenUp(boolean refusedForLong) {
    Set<JobSource> callers = new LinkedHashSet<>();
    List<Job> kept = new ArrayList<>();
    List<Job> dropped = new ArrayList<>();
    for (Job job : jobs) {
      if (job.isGivenUp(refusedForLong) || callers.contains(job.caller)) {
        callers.add(job.caller);
        dropped.add(job);
        job.answer(EngineErrors.WITHDRAWN, JobResult.Outcome.REFUSED);
      } else {
        kept.add(job);
      }
    }
    jobs = kept;
    lanes.release(dropped);
    dropped.forEach(Job::end);
  }

  void answerAll(Reply reply, JobResult.Outcome outcome) {
    jobs.forEach(job -> job.answer(reply, outcome));
  }

  /** The replies of the last run stay only where they do not depend on its commit. */
  void answerUnknown(Reply error) {
    for (Job job : jobs) {
      if (!job.result.independent) {
        job.answer(error, JobResult.Outcome.UNKNOWN);
      }
    }
  }

  void leaveLane(long tookNanos, boolean refusedForLong) {
    if (refusedForLong) {
      lane().noteDelay();
    }
    lanes.ended(lane, jobs, tookNanos);
  }

  void tellInDoubt() {
    Set<JobSource> told = new LinkedHashSet<>();
    for (Job job : jobs.reversed()) {
      if (told.add(job.caller)) {
        job.listener.inDoubt();
      }
    }
  }

  void tellEnded() {
    jobs.forEach(Job::end);
  }
}
