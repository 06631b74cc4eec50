package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.batch.FullQuotas.QuotaState;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.runtime.Workers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one {@link JobBatch} with optimistic concurrency control. Each attempt reads the keys,
 * runs the jobs and commits, and failed attempts are retried until the deadline. A run that needs
 * an unread record is discarded, and repeated after another round of reads. A job that exceeds the
 * limits of one transaction, or a MULTI or script that lists keys, becomes a {@link LargeJob}; all
 * others are called ordinary.
 */
public final class BatchProcessor {
  /** The number of read rounds after which complete jobs stop waiting for the rest. */
  private static final int MAX_SHARED_ROUNDS = 8;

  /** The read rounds after which a MULTI or script blocks on a miss instead of restarting. */
  private static final int MAX_REPEATED_ROUNDS = 64;

  /**
   * The read set size above which a repeatedly conflicting job switches to locking, because it
   * would lose most races against the writers of its keys.
   */
  private static final long MAX_CONTENDED_BYTES = 2 << 20;

  /** A group applies its part of an ordinary commit in one step, but a large job's in many. */
  private static final int MAX_RECORDS_BESIDE_OTHERS = 4_096;

  private static final Logger LOG = LoggerFactory.getLogger(BatchProcessor.class);

  private final BatchContext context;

  private final Committer committer;
  private final JobBatch batch;
  private final Runnable queueLargeJob;
  private final Consumer<JobBatch> startSubBatch;

  /** Whether writes have been sent and may take effect. */
  private boolean committing;

  /** Whether the batch only waits for the records of its keys, so that it may end at once. */
  private boolean isReadingKeys;

  /** The key that caused the most recent conflict, or null. */
  private @Nullable ByteString contendedKey;

  /** The latest attempt's read set, or null if the next will probably need different keys. */
  private @Nullable ReadSet lastReads;

  /** Whether a read-only attempt failed validation, so that the next should read a snapshot. */
  private boolean needsSnapshot;

  /** The quotas that the last run, and so all later attempts, treat as used up, by prefix. */
  private Map<ByteString, QuotaState> fullQuotas = Map.of();

  /** Orders the start of the latest attempt's reads among the changes that wake waiters. */
  private long readTicket;

  private int runs;
  private int commits;
  private int largeReadConflicts;

  /**
   * The number of discarded runs that exceeded the transaction limits. A discarded run treats
   * unread keys as absent, and may therefore do more than it would with their values. So only the
   * second such run makes the job a large job.
   */
  private int oversizedRuns;

  public BatchProcessor(
      BatchContext context,
      Committer committer,
      JobBatch batch,
      Runnable queueLargeJob,
      Consumer<JobBatch> startSubBatch) {
    this.context = context;
    this.committer = committer;
    this.batch = batch;
    this.queueLargeJob = queueLargeJob;
    this.startSubBatch = startSubBatch;
    batch.stopReading = () -> runOnLoop(this::splitIfReading);
  }

  public void start() {
    runGuarded(this::attempt);
  }

  /** Starts as if the first attempt had ended with this failure, as a direct SET's has. */
  public void resume(Failed failure) {
    runGuarded(() -> {
      cancelIfUnanswered(failure, () -> batch.jobs().getFirst().keys);
      onFailure(failure);
    });
  }

  /** Schedules a step on the engine loop, to which this class is confined. Thread-safe. */
  private void runOnLoop(Runnable step) {
    context.environment.loop().execute(() -> runGuarded(step));
  }

  /**
   * Runs a step unless the batch has ended. An unexpected exception fails the batch, so that the
   * jobs still get a reply and the lane proceeds.
   */
  private void runGuarded(Runnable step) {
    try {
      if (!batch.hasEnded()) {
        step.run();
      }
    } catch (RuntimeException e) {
      LOG.error("a batch of Redis commands failed", e);
      if (!batch.hasEnded()) {
        Reply error = committing ? EngineErrors.timeout("internal error") : EngineErrors.INTERNAL;
        replyToAll(error, CommandOutcome.ANSWERED);
      }
    }
  }

  private int size() {
    return batch.jobs().size();
  }

  private void enterPhase(LatencyPhase phase) {
    batch.deadline.timer.enter(phase, context.nanoTime());
  }

  // ---- reading ----

  private void attempt() {
    if (batch.dropCancelled()) {
      lastReads = null;
    }
    if (size() == 0) {
      finish();
      return;
    }
    if (batch.isTooLong()) {
      attemptFirstJobs(CommitSizing.MIN_COMMANDS);
      return;
    }
    int keys = size() == 1 ? batch.jobs().getFirst().keys.size() : 0;
    if (keys > TxnLimits.MAX_OPS || delaysOthers(keys)) {
      runAsLargeJob();
      return;
    }
    ByteString lateKey = batch.awaitLateGroup();
    if (lateKey != null) {
      if (!replaceWith(batch.splitIfStalled())) {
        awaitGroupOf(lateKey);
      }
      return;
    }
    if (committer.belongsInCommonLane(batch)) {
      batch.joinCommonLane();
      finish();
      return;
    }
    // A first attempt that may write can speculate on cached records. After a recent conflict, a
    // batch reserves its keys instead.
    boolean speculates = runs == 0 && !batch.reservesKeys() && batch.anyJob(Job::mayWrite);
    readTicket = context.blockedClients.newTicket();
    BatchReader reader =
        new BatchReader(context, batch, this::runOnLoop, needsSnapshot, speculates);
    batch.memory.release();
    needsSnapshot = false;
    if (lastReads != null) {
      reader.reads.requestAllOf(lastReads);
    }
    lastReads = reader.reads;
    read(reader);
  }

  /** Sends no commit yet, which would lock keys in other groups while this one is late. */
  private void awaitGroupOf(ByteString key) {
    enterPhase(LatencyPhase.READING);
    long timeoutNanos = batch.deadline.remainingNanos(context.nanoTime());
    LoopFutures.thenAccept(
        context.ping(key, new CallOptions(timeoutNanos, null, batch)),
        this::runOnLoop,
        answer -> {
          if (answer instanceof Failed failed && failed.code().retryable()) {
            onFailure(failed);
          } else {
            attempt();
          }
        });
  }

  private void splitIfReading() {
    if (isReadingKeys) {
      replaceWith(batch.splitIfStalled());
    }
  }

  /** Returns whether one commit of so many keys and pages would hold up other clients. */
  private boolean delaysOthers(int records) {
    boolean delays =
        records > MAX_RECORDS_BESIDE_OTHERS
            && batch.anyJob(job -> job.mayWrite() && !job.mayBlock())
            && context.environment.admission().hasSmallRequests();
    batch.jobs().getFirst().yieldsToOthers |= delays && size() == 1;
    return delays;
  }

  private void attemptFirstJobs(int count) {
    batch.keepOnly(count);
    lastReads = null;
    attempt();
  }

  private void read(BatchReader reader) {
    enterPhase(LatencyPhase.READING);
    isReadingKeys = reader.reads.nextListing() == null;
    reader.read(outcome -> onRead(reader, outcome));
  }

  private void onRead(BatchReader reader, BatchReader.Outcome outcome) {
    isReadingKeys = false;
    batch.isInterrupted = false;
    switch (outcome) {
      case BatchReader.Progress.COMPLETE -> run(reader);
      case BatchReader.Progress.KEY_CHANGED -> onConflict();
      case BatchReader.Progress.PENDING_WRITER -> yieldTo(RetryCause.PENDING_WRITER);
      case BatchReader.Progress.PROBES_MISSED -> endProbes();
      case BatchReader.Progress.NO_MEMORY -> {
        batch.memory.release();
        lastReads = null;
        retry(RetryCause.OVERLOAD, 0, "the balancer has no memory for the values");
      }
      case BatchReader.Progress.OVER_LIMIT -> shrinkOrRunAsLargeJob();
      case BatchReader.RequestFailed request -> onFailure(request.failed());
    }
  }

  // ---- running ----

  private void run(BatchReader reader) {
    runs++;
    batch.onReadsComplete();
    enterPhase(LatencyPhase.COMPUTING);
    fullQuotas = context.fullQuotas.mergeWith(fullQuotas);
    BatchWorkspace workspace =
        new BatchWorkspace(context, reader.reads, reader, batch.jobs(), context.random.nextLong());
    BatchRun run = new BatchRun(workspace, batch.jobs(), QuotaChecker.of(fullQuotas));
    if (workspace.tier == ExecutionTier.EVENT_LOOP) {
      run.run();
      afterRun(reader, run);
      return;
    }
    Workers workers = context.environment.workers();
    boolean lengthy = workspace.tier.isLongRunning();
    long startNanos = context.nanoTime();
    try {
      LoopFutures.thenAccept(
          LoopFutures.run(run::run, lengthy ? workers.longTasks() : workers.shortTasks()),
          this::runOnLoop,
          _ -> {
            if (lengthy) {
              batch.deadline.excludeComputeTime(context.nanoTime() - startNanos);
            }
            batch.deadline.recordComputation(context.nanoTime());
            afterRun(reader, run);
          });
    } catch (RejectedExecutionException e) {
      retry(RetryCause.OVERLOAD, 0, "too many scripts are waiting to run");
    }
  }

  private void afterRun(BatchReader reader, BatchRun run) {
    BatchWorkspace workspace = run.workspace;
    if (workspace.readFailure != null) {
      onRead(reader, workspace.readFailure);
    } else if (run.sawStalePage) {
      onConflict();
    } else if (run.needsHigherTier) {
      batch.jobs().get(run.jobsRun - 1).tier = workspace.tier.next();
      if (workspace.tier.next().isLongRunning()) {
        batch.keepOnly(Math.max(1, run.jobsRun - 1)); // A long-running job runs alone.
      }
      run(reader);
    } else if (workspace.isTooLarge() && reader.reads.isSpeculative()) {
      attempt();
    } else if (workspace.isTooLarge() && size() > 1) {
      attemptFirstJobs(Math.max(1, run.jobsRun - 1));
    } else if (!workspace.unlockedRanges.isEmpty()) {
      LockedRanges.add(batch.jobs().getFirst(), workspace.unlockedRanges, /* widens= */ false);
      runAsLargeJob();
    } else if (workspace.isTooLarge() && (!workspace.isDiscarded() || ++oversizedRuns > 1)) {
      runAsLargeJob();
    } else if (workspace.isDiscarded()) {
      nextRound(reader, workspace.completeJobs);
    } else if (workspace.isTooLarge()) {
      finish(); // The job's reply already reports the exceeded limit.
    } else {
      batch.keepOnly(run.jobsRun);
      // A job is cancelled if its audit log records cannot be written.
      batch.jobs().forEach(Job::audit);
      if (batch.dropCancelled()) {
        attemptFirstJobs(size());
      } else {
        commit(reader, run);
      }
    }
  }

  private void nextRound(BatchReader reader, int completeJobs) {
    int rounds = reader.countRound();
    if (rounds >= MAX_REPEATED_ROUNDS && size() == 1 && batch.anyJob(Job::isMultiOrScript)) {
      batch.jobs().getFirst().tier = ExecutionTier.BLOCKING_WORKER;
    } else if (rounds >= MAX_SHARED_ROUNDS && size() > 1) {
      batch.keepOnly(Math.max(1, completeJobs));
      if (completeJobs > 0) {
        run(reader);
        return;
      }
    }
    read(reader);
  }

  private void shrinkOrRunAsLargeJob() {
    if (runs > 0 && lastReads != null && lastReads.isSpeculative()) {
      attempt();
    } else if (size() > 1) {
      attemptFirstJobs(size() / 2);
    } else {
      runAsLargeJob();
    }
  }

  private void runAsLargeJob() {
    lastReads = null;
    if (batch.jobs().getFirst().isProbe) {
      endProbes();
    } else {
      queueLargeJob.run();
    }
  }

  /**
   * Ends a batch of probes that missed the cache or are too large, and has each resubmitted as a
   * job that may write.
   */
  private void endProbes() {
    for (Job probe : batch.jobs()) {
      probe.result = new JobResult(probe.database);
      probe.result.needsRegularRun = true;
    }
    finish();
  }

  // ---- committing ----

  private void commit(BatchReader reader, BatchRun run) {
    CommitPlan plan = run.plan(contendedKey);
    if (plan.ops().size() > TxnLimits.MAX_OPS && attemptWithoutStoringScripts()) {
      return;
    }
    if (plan.isTooLarge(context.largeJobOptions.maxOrdinaryRecords())
        || (plan.writes() && delaysOthers(plan.records()))) {
      shrinkOrRunAsLargeJob();
      return;
    }
    switch (BatchWaiters.check(context, batch, run, readTicket)) {
      case BatchWaiters.Next.COMMIT -> send(run, plan);
      case BatchWaiters.Next.RUN_AGAIN -> run(reader);
      case BatchWaiters.Next.END -> finish();
      case BatchWaiters.Shorten shorten -> attemptFirstJobs(shorten.jobs());
    }
  }

  private void send(BatchRun run, CommitPlan plan) {
    if (run.workspace.reads.isSpeculative() && !plan.writes()) {
      attempt();
    } else if (plan.needsNoRequest()) {
      succeed(run);
    } else {
      committing = plan.writes();
      isReadingKeys = !committing;
      enterPhase(committing ? LatencyPhase.COMMITTING : LatencyPhase.READING);
      LoopFutures.thenAccept(
          committer.commit(batch, plan, ++commits == 1),
          this::runOnLoop,
          answer -> onCommit(run, plan, answer));
    }
  }

  /**
   * Retries the batch's only job without storing its scripts for later EVALSHA calls. Returns false
   * if there are no such writes to omit.
   */
  private boolean attemptWithoutStoringScripts() {
    Job job = batch.jobs().getFirst();
    if (size() > 1 || !job.runsScript || job.skipsScriptStorage) {
      return false;
    }
    job.skipsScriptStorage = true;
    attempt();
    return true;
  }

  private void onCommit(BatchRun run, CommitPlan plan, KvAnswer answer) {
    isReadingKeys = false;
    committer.onAnswered(batch, plan, answer);
    if (answer instanceof KvAnswer.Committed committed) {
      if (plan.writes()) {
        batch.reservations.onCommitted(plan.ops());
        // While a commit is in doubt, the lane lets later batches write the same keys, so its
        // values may be too old for the caches by now.
        plan.onCommitted(context, committed.results(), !batch.wasInDoubt());
      }
      succeed(run);
      return;
    }
    committing = answer.outcome().isUnknown();
    cancelIfUnanswered(answer, plan::writtenKeys);
    ByteString fullQuota = FullQuotas.rejectingQuota(answer);
    if (batch.wasInDoubt() && !committing) {
      failWithTryAgain(RetryCause.GROUP_DOWN, "a group did not answer");
    } else if (fullQuota != null && fullQuotas.get(fullQuota) != QuotaState.OVERFULL) {
      // The group has rejected the whole commit, so the next run fails just the jobs that add data
      // under this quota without removing any. If the group rejects that commit too, the quota is
      // OVERFULL, and removing data no longer exempts a job.
      fullQuotas = context.fullQuotas.recordRejection(fullQuota, fullQuotas);
      attempt();
    } else if (answer instanceof KvAnswer.KeyReserved) {
      yieldTo(RetryCause.RESERVED);
    } else if (answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed) {
      Command op = plan.ops().get(failed.op());
      contendedKey = CommandOperation.of(op).key(op);
      needsSnapshot = !plan.writes();
      onConflict();
    } else if (plan.rewritesTooMuch(answer)) {
      shrinkOrRunAsLargeJob();
    } else {
      onFailure(BatchReader.failureOf(answer));
    }
  }

  private void cancelIfUnanswered(KvAnswer answer, Supplier<List<ByteString>> writtenKeys) {
    if (answer instanceof Failed failed
        && failed.cause() instanceof KvAnswer.Cause.Unanswered write) {
      context.timedOutWrites.add(write, writtenKeys.get());
    }
  }

  // ---- retrying ----

  /** Backs off in favor of another batch that has reserved the keys or is about to write them. */
  private void yieldTo(RetryCause cause) {
    context.events.batchYielded();
    batch.recordConflict(context.nanoTime());
    retry(cause, 0, "older commands kept using its keys");
  }

  /**
   * Retries after another writer has changed a key. For a while, the lane's batches then reserve
   * their keys, and no attempt speculates on the keys that were read.
   */
  private void onConflict() {
    long now = context.nanoTime();
    if (lastReads != null) {
      lastReads.keys().forEach(key -> context.speculativeReads.recordConflict(key.name, now));
    }
    context.events.conflict();
    batch.deadline.recordLoad(now);
    batch.recordConflict(now);
    if (lastReads != null
        && Math.max(lastReads.bytes(), batch.memory.peakValueBytes()) > MAX_CONTENDED_BYTES
        && ++largeReadConflicts > 1) {
      shrinkOrRunAsLargeJob();
      return;
    }
    retry(RetryCause.CONFLICT, 0, "other commands kept changing its keys");
  }

  /** Handles a request that failed for a reason other than a conflict. */
  private void onFailure(Failed failed) {
    Reply error = EngineErrors.of(failed);
    batch.deadline.timer.setAwaitedGroup(failed.group());
    if (failed.outcome().isUnknown()) {
      for (Job job : batch.jobs()) {
        // A read keeps its reply if that is valid whether or not the batch has committed.
        if (!committing || !job.result.independentOfCommit) {
          job.setReply(error, CommandOutcome.UNKNOWN);
        }
      }
      finish();
    } else if (failed.code() == FailureCode.KEY_LOCKED) {
      retry(RetryCause.LOCKED, failed.group(), failed.message());
    } else if (failed.code().retryable() && !failed.isDiskFull()) {
      boolean isDown = EngineErrors.isGroupDown(failed);
      retry(isDown ? RetryCause.GROUP_DOWN : RetryCause.REFUSED, failed.group(), failed.message());
    } else if (size() == 1) {
      if (!failed.isDiskFull() || !attemptWithoutStoringScripts()) {
        replyToAll(error, CommandOutcome.REJECTED);
      }
    } else if (!replaceWith(batch.splitBy(connection -> connection))) {
      context.events.batchSplit();
      // Run each job alone, so that only the one that caused the rejection fails.
      batch.jobs().forEach(job -> job.isolated = true);
      attemptFirstJobs(1);
    }
  }

  /**
   * Retries the batch after a backoff. Once the deadline has passed, the batch is split by
   * connection, gets more time if locks or load used it up, or fails with TRYAGAIN. The {@code
   * group} is the one that rejected the attempt, or 0 if no particular group did.
   */
  private void retry(RetryCause cause, int group, String reason) {
    long now = context.nanoTime();
    batch.deadline.recordFailure();
    batch.onWait(cause.waitCategory, group, now, now);
    if (batch.hasTimedOut(cause, group, now)) {
      // With a single key, splitting does not help: all connections would fail in the same way.
      boolean hasOneKey = lastReads != null && lastReads.keys().size() == 1;
      if (!hasOneKey && replaceWith(batch.splitBy(connection -> connection))) {
        return;
      }
      if (!batch.deadline.extend(now)) {
        // A large value needs many requests, and a large job has a timeout for each instead.
        if (batch.memory.peakValueBytes() > MAX_CONTENDED_BYTES) {
          runAsLargeJobIfAnswering(cause, group, reason);
        } else {
          failWithTryAgain(cause, reason);
        }
        return;
      }
    }
    // If the batch is stuck on one Raft group, split off the connections that do not need it.
    if (replaceWith(batch.splitIfStalled())) {
      return;
    } else if (batch.requeueIfCompeting(cause, lastReads)) {
      finish();
      return;
    }
    enterPhase(cause.waitCategory);
    batch.onRetry();
    batch.backOff(cause, group, this::start);
  }

  /** Large jobs run one at a time, so those of a dead group would hold up all others. */
  private void runAsLargeJobIfAnswering(RetryCause cause, int group, String reason) {
    ByteString key = batch.anyKey(each -> group == 0 || context.groupOf(each) == group);
    if (key == null) {
      failWithTryAgain(cause, reason);
      return;
    }
    LoopFutures.thenAccept(
        context.ping(key, new CallOptions(ClusterTimeouts.timeoutNanos(context.router), null)),
        this::runOnLoop,
        answer -> {
          if (answer instanceof Failed failed && EngineErrors.isGroupDown(failed)) {
            failWithTryAgain(cause, reason);
          } else {
            shrinkOrRunAsLargeJob();
          }
        });
  }

  /** Ends this batch and starts the sub-batches, or only returns false if there are none. */
  private boolean replaceWith(List<JobBatch> subBatches) {
    if (!subBatches.isEmpty()) {
      context.events.batchSplit();
      finish();
      subBatches.forEach(startSubBatch);
    }
    return !subBatches.isEmpty();
  }

  // ---- ending ----

  /** Completes the jobs' results and metrics, and ends the batch. */
  private void succeed(BatchRun run) {
    run.onSuccess();
    finish();
  }

  public void failWithTryAgain(RetryCause cause, String reason) {
    replyToAll(
        EngineErrors.tryAgain(reason),
        cause == RetryCause.GROUP_DOWN ? CommandOutcome.GROUP_DOWN : CommandOutcome.REFUSED);
  }

  /** Ends the batch with the same reply to all jobs. */
  private void replyToAll(Reply reply, CommandOutcome outcome) {
    batch.jobs().forEach(job -> job.setReply(reply, outcome));
    finish();
  }

  private void finish() {
    if (size() > 0) {
      context.events.batchEnded(size(), runs);
    }
    batch.end();
  }
}
