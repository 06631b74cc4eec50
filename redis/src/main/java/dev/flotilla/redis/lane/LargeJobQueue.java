package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.common.liveness.GroupLiveness.State;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.Reserve;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.LargeJob;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.large.AttemptFailure;
import dev.flotilla.redis.large.GroupProbe;
import dev.flotilla.redis.listing.WaitingFlush;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a balancer's {@linkplain LargeJob large jobs} one at a time, because each may use half of
 * the heap. A job reserves its memory as it grows. If the pool refuses, the job is undone, and
 * waits for the {@link Reserve} to take all that it may use.
 *
 * <p>A job joins the queue only once the groups of its keys have answered, so that it waits for a
 * dead group without delaying others. Its lane defers later jobs on its keys and its connection. If
 * a group of the running job goes down, the others continue beside that job.
 */
final class LargeJobQueue {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SLOW_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A waiting job, whose {@code turn} is null before its first run. */
  private record QueuedJob(
      LaneBatch batch,
      Job job,
      List<ByteString> sampleKeys,
      Reserve.@Nullable Claim turn,
      long sinceNanos) {}

  private final BatchContext context;

  /** The waiting jobs. Each blocks its connection, so the connections bound their number. */
  private final Deque<QueuedJob> queue = new ArrayDeque<>();

  private final MemoryPool pool;
  private boolean isActive;
  private @Nullable QueuedJob running;
  private boolean isProbingRunning;

  /** A job that goes on beside the others. There is at most one, as each takes a worker thread. */
  private @Nullable LaneBatch stalled;

  LargeJobQueue(BatchContext context) {
    this.context = context;
    this.pool = context.environment.memory();
  }

  /**
   * Takes over a batch of one job, and ends the batch when the job has finished. The batch's lane
   * proceeds without it.
   */
  void add(LaneBatch batch) {
    batch.leaveLane();
    Job job = batch.jobs().getFirst();
    probeAndEnqueue(new QueuedJob(batch, job, sampleKeys(job), null, context.nanoTime()));
  }

  /** Returns one key in each group that the job needs. */
  private List<ByteString> sampleKeys(Job job) {
    Map<Integer, ByteString> byGroup = new LinkedHashMap<>();
    job.keys.forEach(key -> byGroup.putIfAbsent(context.groupOf(key), key));
    return List.copyOf(byGroup.values());
  }

  private CompletableFuture<?> probe(QueuedJob queued) {
    return GroupProbe.run(context.router, context.environment, queued.sampleKeys);
  }

  private void probeAndEnqueue(QueuedJob next) {
    LoopFutures.thenAccept(
        probe(next).handle((_, failure) -> Optional.ofNullable(failure)),
        context.environment.loop(),
        failure -> {
          if (failure.orElse(null) instanceof AttemptFailure cause) {
            Reply error = EngineErrors.of(cause.failed());
            next.job.setReply(error, CommandOutcome.ofUnexecuted(error));
            endBatch(next.batch);
          } else {
            enqueue(next);
          }
        });
  }

  private void enqueue(QueuedJob next) {
    queue.addLast(next);
    if (!isActive) {
      runNext();
    } else if (!next.job.yieldsToOthers) {
      // Count the wait as a failed attempt, so that dropCancelled() drops the job if the wait is
      // long and the client disconnects.
      next.batch.deadline.recordFailure();
    }
    probeRunning();
  }

  /** Watches the groups of the running job while others wait for it. Its own steps may be slow. */
  private void probeRunning() {
    QueuedJob watched = running;
    if (watched != null && !queue.isEmpty() && !isProbingRunning) {
      isProbingRunning = true;
      checkLater(watched, probe(watched));
    }
  }

  private void checkLater(QueuedJob watched, CompletableFuture<?> probe) {
    context.schedule(
        SLOW_POLL_NANOS,
        () -> {
          boolean isWatched = watched.equals(running) && stalled == null;
          if (isWatched && watched.sampleKeys.stream().anyMatch(this::isDown)) {
            stalled = watched.batch;
            running = null;
            isActive = false;
            queue.forEach(this::probeAndEnqueue); // they may need that group too
            queue.clear();
          } else if (isWatched && !probe.isDone()) {
            checkLater(watched, probe);
            return;
          }
          isProbingRunning = false;
          probeRunning();
        });
  }

  private boolean isDown(ByteString key) {
    return context.router.liveness().of(context.groupOf(key)).state() == State.DOWN;
  }

  private void runNext() {
    isActive = !queue.isEmpty();
    for (QueuedJob next : queue) {
      long inputBytes = next.job.source.largeInputBytes;
      JobMemory memory =
          new JobMemory(pool, /* isLarge= */ true, Math.min(inputBytes, next.job.heapBytes()));
      // A job that needs all the memory must wait for the stalled one, which holds some.
      if (next.turn == null
          || (stalled == null
              && memory.tryCoverAll(next.turn, inputBytes, context.nanoTime() - next.sinceNanos))) {
        queue.remove(next);
        // Nobody polls while a job runs, so no waiting job may keep the turn from large input.
        queue.stream().map(QueuedJob::turn).filter(Objects::nonNull).forEach(Reserve.Claim::leave);
        next.job.largeMemory = memory;
        run(next);
        return;
      }
    }
    if (isActive) {
      context.schedule(POLL_NANOS, this::runNext);
    }
  }

  private void run(QueuedJob next) {
    LaneBatch batch = next.batch;
    long startNanos = context.nanoTime();
    running = next;
    probeRunning();

    CompletableFuture<?> done =
        batch.dropCancelled() ? CompletableFuture.allOf() : new LargeJob(context, batch).run();
    var _ =
        LoopFutures.toLoop(done, context.environment.loop())
            .whenComplete((_, _) -> end(next, context.nanoTime() - startNanos));
  }

  /** Runs the next job once no {@linkplain WaitingFlush flush waits}, or at the deadline. */
  private void runNextAfterFlush(long deadlineNanos) {
    LoopFutures.thenAccept(
        WaitingFlush.exists(context.router),
        context.environment.loop(),
        waits -> {
          if (waits && context.nanoTime() - deadlineNanos < 0) {
            context.schedule(SLOW_POLL_NANOS, () -> runNextAfterFlush(deadlineNanos));
          } else {
            runNext();
          }
        });
  }

  private void scheduleNext(long tookNanos) {
    running = null;
    isActive = true;
    // Until then, a job of this length at another balancer can end, and a flush can try again.
    long deadlineNanos = context.nanoTime() + tookNanos + WaitingFlush.TTL_NANOS;
    // The pause lets the connection reserve the reply before the next job takes the memory.
    context.schedule(
        POLL_NANOS,
        tookNanos < WaitingFlush.LONG_TRANSACTION_NANOS
            ? this::runNext
            : () -> runNextAfterFlush(deadlineNanos));
  }

  private void end(QueuedJob finished, long tookNanos) {
    JobMemory memory = Objects.requireNonNull(finished.job.largeMemory);
    memory.release();
    boolean wasStalled = finished.batch.equals(stalled);
    stalled = wasStalled ? null : stalled;
    if (!wasStalled || !isActive) {
      scheduleNext(tookNanos);
    }
    LimitExceeded exceeded = finished.job.result.exceededLimit;
    if (exceeded != null && exceeded.limit() == RedisLimit.MEMORY && memory.wasShort()) {
      finished.job.setReply(
          EngineErrors.tryAgain("other connections hold the memory for large commands"),
          CommandOutcome.REFUSED);
      if (finished.turn == null) {
        finished.batch.deadline.recordFailure();
        queue.addFirst(
            new QueuedJob(
                finished.batch,
                finished.job,
                finished.sampleKeys,
                pool.reserve().newClaim(finished.job.source, pool.open(Account.LARGE)),
                context.nanoTime()));
        return;
      }
    }
    endBatch(finished.batch);
  }

  private void endBatch(LaneBatch batch) {
    // The 1 is the number of attempts, for the metrics. A large job counts as one.
    context.events.batchEnded(batch.jobs().size(), 1);
    batch.end();
  }
}
