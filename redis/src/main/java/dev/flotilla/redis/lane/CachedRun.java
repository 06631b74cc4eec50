package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs read-only commands on cached records, outside any lane and on any event loop. */
public final class CachedRun {
  private static final JobSource NO_CONNECTION = new JobSource();

  private CachedRun() {}

  /**
   * @param lookup holds the records of all commands' keys, in order
   * @return the replies; null if the commands need uncached data, or too much time
   */
  public static @Nullable List<Reply> replies(
      LaneContext context,
      List<Invocation> commands,
      int database,
      Lookup lookup,
      RandomGenerator random) {
    ReadSet reads = new ReadSet(context.cache);
    List<Job> jobs = new ArrayList<>(commands.size());
    List<BatchKey> keys = new ArrayList<>();
    for (Invocation command : commands) {
      jobs.add(new Job(NO_CONNECTION, List.of(command), database, null, _ -> {}));
      jobs.getLast().seed = random.nextLong();
      command.keys().forEach(key -> keys.add(reads.key(key)));
    }
    reads.accept(keys, lookup, true);
    BatchWorkspace workspace = new BatchWorkspace(context, reads, null, jobs, random.nextLong());
    if (workspace.tier != ExecutionTier.LOOP) {
      return null;
    }
    LaneRun run = new LaneRun(workspace, jobs, QuotaJudge.NONE);
    run.run();
    if (run.jobsRun < jobs.size() || run.hasStopped() || workspace.isDiscarded()) {
      return null;
    }
    List<Reply> replies = new ArrayList<>(jobs.size());
    for (Job job : jobs) {
      if (!job.result.independent
          || job.result.denial != null
          || !job.result.undeclared.isEmpty()) {
        return null;
      }
      replies.add(job.result.reply);
    }
    run.succeeded();
    return replies;
  }
}
