package dev.flotilla.redis.lane;

import dev.flotilla.proto.kv.v1.KeyPattern;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.LargeJob;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs the MULTIs and scripts that are {@linkplain LargeJob large jobs} because they list keys.
 * Most are small, so they do not wait in the {@link LargeJobQueue} unless memory is short. Jobs
 * that list the same keys take turns here, as their range locks would exclude each other.
 */
final class ListingJobs {
  private final BatchContext context;
  private final Consumer<LaneBatch> queueLargeJob;

  /** The jobs behind each running one. Each blocks its connection, which bounds their number. */
  private final Map<List<KeyPattern>, Queue<LaneBatch>> waiting = new LinkedHashMap<>();

  ListingJobs(BatchContext context, Consumer<LaneBatch> queueLargeJob) {
    this.context = context;
    this.queueLargeJob = queueLargeJob;
  }

  /** Takes over a batch of one job, and ends the batch when the job has finished. */
  void add(LaneBatch batch) {
    batch.leaveLane();
    List<KeyPattern> ranges = batch.jobs().getFirst().lockedRanges;
    Queue<LaneBatch> queue = waiting.putIfAbsent(ranges, new ArrayDeque<>());
    if (queue == null) {
      run(ranges, batch);
    } else {
      // The job is then dropped if the wait is long and its client disconnects.
      batch.deadline.recordFailure();
      queue.add(batch);
    }
  }

  private void run(List<KeyPattern> ranges, LaneBatch batch) {
    Job job = batch.jobs().getFirst();
    long inputBytes = Math.min(job.source.largeInputBytes, job.heapBytes());
    JobMemory memory = new JobMemory(context.environment.memory(), /* isLarge= */ true, inputBytes);
    job.largeMemory = memory;
    CompletableFuture<?> done =
        batch.dropCancelled() ? CompletableFuture.allOf() : new LargeJob(context, batch).run();
    var _ =
        LoopFutures.toLoop(done, context.environment.loop())
            .whenComplete((_, _) -> {
              memory.release();
              LimitExceeded exceeded = job.result.exceededLimit;
              if (exceeded != null && exceeded.limit() == RedisLimit.MEMORY && memory.wasShort()) {
                queueLargeJob.accept(batch);
              } else {
                end(batch);
              }
              runNext(ranges, job);
            });
  }

  private void runNext(List<KeyPattern> ranges, Job ended) {
    Queue<LaneBatch> queue = Objects.requireNonNull(waiting.get(ranges));
    if (ended.result.outcome == CommandOutcome.GROUP_DOWN) {
      // Otherwise each of them would wait for the same groups in turn.
      for (LaneBatch batch = queue.poll(); batch != null; batch = queue.poll()) {
        batch.jobs().getFirst().setReply(ended.result.reply(), CommandOutcome.GROUP_DOWN);
        end(batch);
      }
    }
    if (queue.isEmpty()) {
      waiting.remove(ranges);
    } else {
      run(ranges, queue.remove());
    }
  }

  private void end(LaneBatch batch) {
    context.events.batchEnded(batch.jobs().size(), 1);
    batch.end();
  }
}
