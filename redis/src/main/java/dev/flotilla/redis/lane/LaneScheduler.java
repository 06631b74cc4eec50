package dev.flotilla.redis.lane;

import dev.flotilla.admission.AdmissionQueue;
import dev.flotilla.admission.Presence;
import dev.flotilla.admission.QueuedTicket.Refusal;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.memory.Account;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for executing jobs (Redis commands or MULTI blocks). The scheduler adds each job
 * to a lane (a queue of jobs that share keys or connections), starts a batch whenever a lane is
 * ready and the {@link AdmissionQueue} admits it, and detects stalled batches, which take so long
 * that their lane should proceed without them.
 */
public final class LaneScheduler {
  private static final long STALL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /** The services and caches that all lanes of the balancer share. */
  private final LaneContext context;

  private final Lanes lanes;

  /** Sends the writes of all batches to the cluster. */
  private final Committer committer;

  /** Runs the jobs that need too much memory or data for a batch's transaction, one at a time. */
  private final LargeJobQueue largeJobs;

  private final List<LaneBatch> started = new ArrayList<>();
  private List<Lane> ready = new ArrayList<>();

  public LaneScheduler(LaneContext context) {
    this.context = context;
    this.lanes = new Lanes(context, this::startSoon);
    this.committer = new Committer(context);
    this.largeJobs = new LargeJobQueue(context);
  }

  /**
   * Queues a job.
   *
   * @param prerequisite a future that this job and its connection's later jobs must wait for, or
   *     null
   */
  public void add(Job job, @Nullable CompletableFuture<?> prerequisite) {
    // The seed gives a command such as SPOP the same random numbers in each retry.
    job.seed = context.random.nextLong();
    Lane lane = lanes.assign(job);
    lane.add(job);
    lanes.scheduleIfReady(lane);
    if (prerequisite != null) {
      job.awaitsPrerequisite = true;
      LoopFutures.thenAccept(
          prerequisite,
          context.environment.loop(),
          _ -> {
            job.awaitsPrerequisite = false;
            // The lane has set aside the jobs that had to wait for the prerequisite, so put them
            // back. Lanes merge when a job links them, and current() returns the merged lane.
            lane.current().requeueDeferred();
            lanes.scheduleIfReady(lane.current());
          });
    }
  }

  /**
   * Takes over the handling of a failed SET that was sent straight to its Raft group. A SET with no
   * option but a TTL needs no read, and may therefore bypass the lanes.
   */
  void addFailed(Job job, Failed failure, BatchDeadline deadline) {
    newProcessor(new LaneBatch(context, lanes, lanes.assign(job), List.of(job), deadline))
        .resume(failure);
  }

  /**
   * Schedules the lane's next batch for a later event-loop task, so that jobs which arrive together
   * share a batch.
   */
  private void startSoon(Lane lane) {
    if (ready.isEmpty()) {
      context.environment.loop().execute(this::startBatches);
    }
    ready.add(lane);
  }

  private void startBatches() {
    List<Lane> due = ready;
    ready = new ArrayList<>();
    AdmissionQueue admission = context.environment.admission();
    int maxUnits = admission.bulkUnits();
    int maxJobs = context.commandsPerCommit();
    for (Lane lane : due) {
      List<Job> jobs =
          lane.current().isReady() ? lane.current().take(maxJobs, maxUnits) : List.of();
      if (jobs.stream().anyMatch(Job::needsCluster)) {
        lane.current().activeBatches++;
        BatchTicket ticket = new BatchTicket(context, lane, jobs, this::onTurn);
        if (admission.startOrQueue(ticket)) {
          onTurn(ticket, 0, null);
        } else {
          lane.current().onQueued(ticket.followerListener, maxJobs);
        }
      } else if (!jobs.isEmpty()) {
        start(newBatch(lane, jobs));
      }
    }
  }

  private LaneBatch newBatch(Lane lane, List<Job> jobs) {
    BatchDeadline deadline = new BatchDeadline(context.router, context.nanoTime());
    return new LaneBatch(context, lanes, lane, jobs, deadline);
  }

  /** Starts a batch that has been admitted, or fails one that has been refused. */
  private void onTurn(BatchTicket ticket, long spentNanos, @Nullable Refusal refusal) {
    ticket.lane.current().activeBatches--;
    ticket.lane.current().queuedBatches.remove(ticket.followerListener);
    LaneBatch batch = newBatch(ticket.lane, ticket.jobs);
    if (context.nanoTime() - ticket.createdNanos >= BatchDeadline.PERSISTENT_FAILURE_NANOS) {
      // A client that has given up so long ago has probably resent its command.
      Stream.concat(ticket.jobs.stream(), ticket.lane.current().queuedJobs())
          .forEach(job -> job.delayed |= job.source.presence() == Presence.GAVE_UP);
    }
    batch.deadline.spend(spentNanos);
    if (refusal == null) {
      batch.ticket = ticket;
      start(batch);
    } else {
      boolean isDown = refusal == Refusal.NO_PROGRESS;
      if (isDown) {
        batch.lane().markJobsDelayed(/* batchHasStalled= */ false);
      }
      newProcessor(batch)
          .failWithTryAgain(isDown ? RetryCause.GROUP_DOWN : RetryCause.OVERLOAD, refusal.message);
    }
  }

  private void start(LaneBatch batch) {
    newProcessor(batch).start();
  }

  /**
   * Returns the processor that reads the batch's keys, runs its jobs and commits them. If the
   * processor splits the batch, it passes each sub-batch to {@link #start}.
   */
  private BatchProcessor newProcessor(LaneBatch batch) {
    if (started.isEmpty()) {
      context.schedule(STALL_CHECK_NANOS, this::checkForStalls);
    }
    started.add(batch);
    return new BatchProcessor(context, committer, largeJobs, batch, this::start);
  }

  /**
   * Checks all running batches for stalls. A single timer is used, because few batches run long
   * enough to stall.
   */
  private void checkForStalls() {
    started.removeIf(LaneBatch::hasEnded);
    if (!started.isEmpty()) {
      context.schedule(STALL_CHECK_NANOS, this::checkForStalls);
      started.forEach(LaneBatch::checkForStall);
    }
  }

  /** Returns whether no job is in a lane or holds memory. */
  public boolean isIdle() {
    return lanes.isEmpty() && context.environment.memory().usedBytes(Account.COMMANDS) == 0;
  }
}
