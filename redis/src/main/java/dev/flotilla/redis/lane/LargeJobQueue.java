package dev.flotilla.redis.lane;

import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs a balancer's large jobs (Redis commands, MULTIs or scripts that are too big for an
 * optimistic transaction, and lock their keys instead) one at a time, because each may use half of
 * the heap. Large commands and replies that connections have buffered count against the same
 * budget. If other connections occupy much of it, a job waits briefly and then runs with what is
 * left. If that proves too little, the job waits for the full budget.
 */
final class LargeJobQueue {
  private static final long BRIEF_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private record QueuedJob(LaneBatch batch, Job job, boolean needsAllMemory, long sinceNanos) {}

  /** The services and settings that all Redis commands of this balancer share. */
  private final LaneContext context;

  /**
   * The waiting jobs. Each blocks its connection, so the number of connections bounds the length of
   * the queue.
   */
  private final Deque<QueuedJob> queue = new ArrayDeque<>();

  private boolean isActive;

  LargeJobQueue(LaneContext context) {
    this.context = context;
  }

  /**
   * Takes over a batch (a set of jobs that would run as one optimistic transaction) that consists
   * of one job, and ends the batch when the job has finished. The batch's lane (the queue of
   * commands that it came from) proceeds without it.
   */
  void add(LaneBatch batch) {
    batch.leaveLane();
    queue.addLast(
        new QueuedJob(
            batch, batch.jobs().getFirst(), /* needsAllMemory= */ false, context.nanoTime()));
    if (isActive) {
      // Count the wait as a failed attempt, so that dropCancelled() drops the job if the wait is
      // long and the client disconnects. That client has probably timed out and resent the command,
      // which would run twice.
      batch.deadline.recordFailure();
    } else {
      runNext(context.nanoTime());
    }
  }

  private void runNext(long idleSinceNanos) {
    isActive = !queue.isEmpty();
    long idleNanos = context.nanoTime() - idleSinceNanos;
    for (QueuedJob next : queue) {
      // The job's source is its own connection, whose buffered commands do not reduce its share.
      next.job.largeJobMemoryLimit =
          context.largeJobBudget.availableToJob(next.job.source.largeInputBytes);
      if (hasAllMemory(next.job)
          || (next.needsAllMemory
              ? context.nanoTime() - next.sinceNanos >= MAX_WAIT_NANOS
              : idleNanos >= BRIEF_WAIT_NANOS)) {
        queue.remove(next);
        run(next);
        return;
      }
    }
    if (isActive) {
      context.schedule(POLL_NANOS, () -> runNext(idleSinceNanos));
    }
  }

  private boolean hasAllMemory(Job job) {
    return job.largeJobMemoryLimit == context.largeJobOptions.memoryBytes();
  }

  private void run(QueuedJob next) {
    LaneBatch batch = next.batch;
    context.largeJobBudget.setJobRunning(true);
    CompletableFuture<?> done =
        batch.dropCancelled() ? CompletableFuture.allOf() : new LargeJob(context, batch).run();
    var _ = LoopFutures.toLoop(done, context.environment.loop()).whenComplete((_, _) -> end(next));
  }

  private void end(QueuedJob finished) {
    context.largeJobBudget.setJobRunning(false);
    // The pause lets the connection charge the reply to the memory budget before the next job's
    // share is computed.
    context.schedule(POLL_NANOS, () -> runNext(context.nanoTime()));
    LimitExceeded exceeded = finished.job.result.exceededLimit;
    if (exceeded != null && exceeded.limit() == RedisLimit.MEMORY && !hasAllMemory(finished.job)) {
      finished.job.setReply(
          EngineErrors.tryAgain("other connections hold the memory for large commands"),
          CommandOutcome.REFUSED);
      if (!finished.needsAllMemory) {
        finished.batch.deadline.recordFailure();
        queue.addFirst(
            new QueuedJob(
                finished.batch, finished.job, /* needsAllMemory= */ true, context.nanoTime()));
        return;
      }
    }
    // The 1 is the number of attempts, for the metrics. A large job counts as one.
    context.events.batchEnded(finished.batch.jobs().size(), 1);
    finished.batch.end();
  }
}
