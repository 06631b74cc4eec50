package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs read-only Redis commands directly on the balancer's cached records, on any event loop. This
 * class executes jobs with the same code as the {@linkplain dev.flotilla.redis.lane lanes}, but
 * bypasses them.
 */
public final class CachedRun {
  private static final JobSource NO_CONNECTION = new JobSource();

  private CachedRun() {}

  /**
   * Runs the commands on a lookup, which has the records of all their keys in order. Returns null
   * if they must take the regular path, as when they need uncached data or too much time.
   */
  public static @Nullable List<Reply> tryRun(
      BatchContext context,
      List<Invocation> commands,
      int database,
      Lookup lookup,
      RandomGenerator random) {
    ReadSet reads = new ReadSet(context.pageCache);
    List<Job> jobs = new ArrayList<>(commands.size());
    List<BatchKey> keys = new ArrayList<>();
    for (Invocation command : commands) {
      jobs.add(new Job(NO_CONNECTION, List.of(command), database, null, _ -> {}));
      jobs.getLast().seed = random.nextLong();
      command.keys().forEach(key -> keys.add(reads.key(key)));
    }
    reads.accept(keys, lookup, /* snapshot= */ true);
    BatchWorkspace workspace = new BatchWorkspace(context, reads, null, jobs, random.nextLong());
    if (workspace.tier != ExecutionTier.EVENT_LOOP) {
      return null;
    }
    BatchRun run = new BatchRun(workspace, jobs, QuotaChecker.NONE);
    run.run();
    if (run.jobsRun < jobs.size() || run.hasStopped() || workspace.isDiscarded()) {
      return null;
    }
    List<Reply> replies = new ArrayList<>(jobs.size());
    for (Job job : jobs) {
      // Fall back to the lanes if the reply needs a commit's validation, a denied access must be
      // reported, or the audit log needs keys that the arguments do not name.
      if (!job.result.independentOfCommit
          || job.result.deniedAccess != null
          || !job.result.undeclaredAccesses.isEmpty()) {
        return null;
      }
      replies.add(job.result.reply);
    }
    // The replies are final, so record metrics such as keyspace hits.
    run.onSuccess();
    return replies;
  }
}
