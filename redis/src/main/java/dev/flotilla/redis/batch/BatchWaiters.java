package dev.flotilla.redis.batch;

import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.waiting.Waiter;
import dev.flotilla.redis.waiting.Waiters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks before a commit that the batch passes none of this balancer's blocked commands. Redis
 * serves them directly after the command that has an element for them. So if a run has written an
 * awaited key, the key's oldest waiters join the front of the batch, and the batch runs again; see
 * {@link BlockedJobs}. Push and pop then share one commit.
 *
 * <p>Waiters that cannot join, as with a large job, are woken by the commit. A later batch that
 * uses their key finds them woken, and takes them in before its own jobs.
 */
final class BatchWaiters implements Waiters.Batch {
  /** What the batch does next. */
  sealed interface Step {}

  enum Next implements Step {
    COMMIT,
    /** More waiters have joined. */
    RUN_AGAIN,
    /** The jobs have returned to their lane, because another batch uses the waiters' keys. */
    END
  }

  /** The batch runs again with only its first jobs, so that more waiters can precede the others. */
  record Shorten(int jobs) implements Step {}

  private static final int MAX_WAITERS = 1_024;

  /** The limit keeps a job from starving while other balancers keep waking its key's waiters. */
  private static final int MAX_ROUNDS = 16;

  private final BatchContext context;
  private final JobBatch batch;

  /** The jobs of the waiters that precede all other jobs. */
  private final Map<Waiter, Job> leading = new LinkedHashMap<>();

  /** The first other job, or the last job if there is none. It counts the rounds. */
  private final Job first;

  private BatchWaiters(BatchContext context, JobBatch batch) {
    this.context = context;
    this.batch = batch;
    List<Job> jobs = batch.jobs();
    for (Job job : jobs) {
      if (job.waiter == null) {
        break;
      }
      leading.put(job.waiter, job);
    }
    this.first = jobs.get(Math.min(leading.size(), jobs.size() - 1));
  }

  /** The run's reads have started after the {@linkplain Waiters#newTicket ticket} was taken. */
  static Step check(BatchContext context, JobBatch batch, BatchRun run, long readTicket) {
    if (context.blockedClients.awaitedKeys().isEmpty() || batch.jobs().getFirst().isProbe) {
      return Next.COMMIT;
    }
    List<BatchKey> awaited = new ArrayList<>(0);
    for (BatchKey key : run.workspace.reads.keys()) {
      if (context.blockedClients.isAwaited(key.name)) {
        awaited.add(key);
      }
    }
    return awaited.isEmpty()
        ? Next.COMMIT
        : new BatchWaiters(context, batch).check(awaited, run, readTicket);
  }

  private Step check(List<BatchKey> awaited, BatchRun run, long readTicket) {
    Set<Waiter> missing = new LinkedHashSet<>();
    for (BatchKey key : awaited) {
      // Each pop counts as an access too, so the number grows from round to round.
      context.blockedClients.wakeForBatch(
          this, key.name, key.version != null, 2 * key.accessingJobs, missing);
    }
    if (missing.isEmpty()) {
      return Next.COMMIT;
    }
    if (leading.size() < MAX_WAITERS
        && first.waiterRounds++ < MAX_ROUNDS
        && first.waiterSplits < 2
        && !batch.anyJob(Job::runsAlone)) {
      if (!batch.addWaiters(missing)) {
        return Next.COMMIT;
      }
      // The batch may have read a key before the change that woke its waiters. If they find
      // nothing, and no commit validates that, they must run once more.
      missing.forEach(waiter -> waiter.usesReadsSince(readTicket));
      return batch.jobs().isEmpty() ? Next.END : Next.RUN_AGAIN;
    }
    boolean hasElementsLeft =
        leading.size() >= MAX_WAITERS
            && !run.hasHadBlockedJobs()
            && first.waiterRounds < MAX_ROUNDS;
    int jobs = leading.size() + (hasElementsLeft ? 0 : 1);
    return jobs < batch.jobs().size() ? new Shorten(jobs) : Next.COMMIT;
  }

  @Override
  public int waiterCount() {
    return leading.size();
  }

  @Override
  public int room() {
    return Math.max(1, MAX_WAITERS - leading.size());
  }

  @Override
  public boolean contains(Waiter waiter) {
    return leading.containsKey(waiter);
  }

  @Override
  public boolean accepts(Waiter waiter) {
    return !context.needsDownGroup(waiter.keys());
  }

  @Override
  public boolean foundNothing(Waiter waiter) {
    Job job = leading.get(waiter);
    return job != null && job.result.blocked != null;
  }
}
