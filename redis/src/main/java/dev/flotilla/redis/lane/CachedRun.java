package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs read-only Redis commands directly on the balancer's cached records, on any event loop.
 * Normally a job (a command or a MULTI block) waits in a lane, a queue whose jobs run and commit
 * together as a batch. This class executes jobs with the same code, but bypasses the lanes.
 */
public final class CachedRun {
  private static final JobSource NO_CONNECTION = new JobSource();

  private CachedRun() {}

  /**
   * Runs the commands on the records of a cache lookup.
   *
   * @param lookup contains the records for the keys of all commands, in order
   * @return the replies, or null if the commands must take the regular path, for example because
   *     they need uncached data or too much time
   */
  public static @Nullable List<Reply> tryRun(
      LaneContext context,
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
    // Fill the read set from the lookup.
    reads.accept(keys, lookup, /* snapshot= */ true);
    // The workspace is the commands' private view of the keys, and a LaneRun executes the jobs on
    // it.
    BatchWorkspace workspace = new BatchWorkspace(context, reads, null, jobs, random.nextLong());
    // The tier is the kind of thread that the commands need.
    if (workspace.tier != ExecutionTier.EVENT_LOOP) {
      return null;
    }
    LaneRun run = new LaneRun(workspace, jobs, QuotaChecker.NONE);
    run.run();
    // A run stops if a collection's B+tree page has changed or the commands need too much time or
    // data. A run is discarded if it needed data that the lookup did not provide.
    if (run.jobsRun < jobs.size() || run.hasStopped() || workspace.isDiscarded()) {
      return null;
    }
    List<Reply> replies = new ArrayList<>(jobs.size());
    for (Job job : jobs) {
      // Fall back to the lanes if the reply is valid only once a commit has validated its reads, if
      // a denied access must be reported, or if the audit log needs keys that the arguments do not
      // name.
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
