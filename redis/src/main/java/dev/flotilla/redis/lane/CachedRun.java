package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.cache.Lookup;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs commands that only read on records of the cache, outside any lane and on any loop. */
public final class CachedRun {
  private static final Job.Listener NOBODY =
      new Job.Listener() {
        @Override
        public void ended(JobResult result) {}

        @Override
        public void inDoubt() {}
      };

  private static final JobSource NO_CONNECTION = new JobSource((_, _) -> false);

  private CachedRun() {}

  /**
   * @param lookup has found the keys of all commands, in their order
   * @return their replies; null if they need more than those records and cached pages, or more time
   */
  public static @Nullable List<Reply> replies(
      LaneContext context,
      List<Invocation> commands,
      int database,
      Lookup lookup,
      RandomGenerator random) {
    BatchReads reads = new BatchReads(context.cache);
    List<Job> jobs = new ArrayList<>(commands.size());
    List<BatchKey> keys = new ArrayList<>();
    for (Invocation command : commands) {
      jobs.add(new Job(NO_CONNECTION, List.of(command), database, null, random.nextLong(), NOBODY));
      command.keys().forEach(key -> keys.add(reads.key(key)));
    }
    reads.accept(keys, lookup, true);
    LaneRun run = new LaneRun(context, reads, null, jobs, random.nextLong());
    if (run.pace != JobPace.LOOP) {
      return null;
    }
    run.run();
    if (run.ran < jobs.size()
        || run.isDiscarded()
        || run.stale
        || run.outgrown
        || run.isTooLarge()) {
      return null;
    }
    List<Reply> replies = new ArrayList<>(jobs.size());
    for (Job job : jobs) {
      if (!job.result.independent || job.result.denial != null || !job.result.unnamed.isEmpty()) {
        return null;
      }
      replies.add(job.result.reply);
    }
    context.events.lookedUp(run.hits, run.misses);
    return replies;
  }
}
