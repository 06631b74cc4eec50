package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.admission.QueuedTicket.Refusal;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.memory.Account;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.batch.BatchDeadline;
import dev.flotilla.redis.batch.BatchProcessor;
import dev.flotilla.redis.batch.Committer;
import dev.flotilla.redis.batch.RetryCause;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for executing {@linkplain Job jobs}. The scheduler adds each job to a {@link
 * Lane}, starts a batch whenever a lane is ready and the {@link AdmissionQueue} admits it, and
 * detects stalled batches.
 */
public final class LaneScheduler {
  static final long STALL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int REFUSALS_PER_STEP = 16;

  public final ArrivingWaiters arrivingWaiters;

  final KeysInUse keysInUse = new KeysInUse();

  private final BatchContext context;

  private final Lanes lanes;

  private final Committer committer;

  private final LargeJobQueue largeJobs;
  private final ListingJobs listingJobs;

  private final List<LaneBatch> started = new ArrayList<>();
  private List<Lane> ready = new ArrayList<>();
  private BitSet lateGroups = new BitSet();

  /** The steps that fail refused batches. Each batch blocks a connection, which bounds them. */
  private final Queue<Runnable> refusals = new ArrayDeque<>();

  public LaneScheduler(BatchContext context) {
    this.context = context;
    this.arrivingWaiters = new ArrivingWaiters(context);
    this.lanes = new Lanes(context, keysInUse, this::startSoon);
    this.committer = new Committer(context);
    this.largeJobs = new LargeJobQueue(context);
    this.listingJobs = new ListingJobs(context, largeJobs::add);
  }

  /**
   * Queues a job. The job and its connection's later jobs wait for the {@code prerequisite}, unless
   * that is null.
   */
  public void add(Job job, @Nullable CompletableFuture<?> prerequisite) {
    job.seed = context.random.nextLong();
    Lane lane = lanes.assign(job);
    lane.add(job);
    lanes.scheduleIfReady(lane);
    CompletableFuture<?> awaited = arrivingWaiters.addTo(prerequisite, job);
    if (awaited != null) {
      job.awaitsPrerequisite = true;
      LoopFutures.thenAccept(
          awaited,
          context.environment.loop(),
          _ -> {
            job.awaitsPrerequisite = false;
            // The lane has set aside the jobs that had to wait for the prerequisite.
            lane.current().requeueDeferred();
            lanes.scheduleIfReady(lane.current());
          });
    }
  }

  /**
   * Takes over a write that has failed in {@link DirectSets}. It keeps its ticket, or a group that
   * fails quickly would let any number of writes through its window to retry.
   */
  void addFailed(Job job, Failed failure, BatchDeadline deadline, Ticket ticket) {
    LaneBatch batch = new LaneBatch(context, lanes, lanes.assign(job), List.of(job), deadline);
    batch.ticket = ticket;
    newProcessor(batch).resume(failure);
  }

  /** Schedules the next batch for a later task, so that jobs which arrive together share it. */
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
    int maxJobs = context.commandsPerCommit();
    for (Lane lane : due) {
      List<Job> jobs = lane.current().isReady() ? lane.current().take(maxJobs, context) : List.of();
      if (jobs.stream().anyMatch(Job::needsCluster)) {
        lane.current().activeBatches++;
        BatchTicket ticket = new BatchTicket(context, lane, jobs, this::onWaitEnded);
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

  /** A dead group's batches time out by the thousand, so their errors take turns with input. */
  private void onWaitEnded(BatchTicket ticket, long spentNanos, @Nullable Refusal refusal) {
    if (refusal == null) {
      onTurn(ticket, spentNanos, null);
      return;
    }
    if (refusals.isEmpty()) {
      context.environment.loop().afterPendingInput(this::refuseSome);
    }
    refusals.add(() -> onTurn(ticket, spentNanos, refusal));
  }

  private void refuseSome() {
    if (refusals.size() > REFUSALS_PER_STEP) {
      context.environment.loop().afterPendingInput(this::refuseSome);
    }
    for (int i = Math.min(refusals.size(), REFUSALS_PER_STEP); i > 0; i--) {
      refusals.remove().run();
    }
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

  private BatchProcessor newProcessor(LaneBatch batch) {
    if (started.isEmpty()) {
      context.schedule(STALL_CHECK_NANOS, this::checkForStalls);
    }
    started.add(batch);
    return new BatchProcessor(
        context,
        committer,
        batch,
        () -> runAsLargeJob(batch),
        subBatch -> start((LaneBatch) subBatch));
  }

  private void runAsLargeJob(LaneBatch batch) {
    if (batch.jobs().getFirst().lockedRanges.isEmpty()) {
      largeJobs.add(batch);
    } else {
      listingJobs.add(batch);
    }
  }

  /** Checks all running batches for stalls, on a single timer, because few of them stall. */
  private void checkForStalls() {
    started.removeIf(LaneBatch::hasEnded);
    if (!started.isEmpty()) {
      context.schedule(STALL_CHECK_NANOS, this::checkForStalls);
      started.forEach(LaneBatch::checkForStall);
    }
    BitSet known = lateGroups;
    lateGroups = started.isEmpty() ? new BitSet() : context.router.liveness().lateGroups();
    if (lateGroups.stream().anyMatch(group -> !known.get(group))) {
      // After a pause of this process, the delay leaves time to read the waiting responses.
      context.schedule(
          STALL_CHECK_NANOS / 4, () -> List.copyOf(started).forEach(LaneBatch::onLateGroup));
    }
  }

  /** Returns whether no job is in a lane or holds memory. */
  public boolean isIdle() {
    return lanes.isEmpty() && context.environment.memory().usedBytes(Account.COMMANDS) == 0;
  }

  public boolean needsDownGroup(List<ByteString> keys) {
    return context.needsDownGroup(keys);
  }
}
