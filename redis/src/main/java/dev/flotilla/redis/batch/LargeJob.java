package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.batch.FullQuotas.QuotaState;
import dev.flotilla.redis.job.ExecutionTier;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.large.AttemptFailure;
import dev.flotilla.redis.large.LargeAttempt;
import dev.flotilla.redis.pubsub.MessageLog;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.LimitExceeded;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a {@link Job} that is too big for an optimistic transaction or lists keys, using
 * two-phase locking instead ({@link LargeAttempt}). Each round locks and reads the keys and pages
 * known to be needed and then runs the job, until a run finds none missing. Once started, the job
 * continues even if its client disconnects, because the job of a client that always times out first
 * could otherwise never complete.
 */
public final class LargeJob {
  /**
   * The number of rounds after which a MULTI or script blocks on each missing B+tree page. Before
   * that, a run continues past missing records to discover more of them, so that one round can read
   * them all. After twice as many rounds that discovered few keys, the job also blocks on each
   * missing key, which costs a Raft log entry per key.
   */
  private static final int ROUNDS_BEFORE_WAITING = 6;

  private static final int MIN_KEYS_PER_PRODUCTIVE_ROUND = 300;
  private static final int MAX_ABORTS = 3;

  /**
   * The lease on the locks of the first attempt. The lease doubles after each abort, so that even
   * an overloaded balancer finishes.
   */
  private static final int FIRST_LEASE_MILLIS = 5_000;

  /** A job with a range lock has less, so that a dead balancer delays others by at most 5 s. */
  private static final int FIRST_LEASE_WITH_RANGES_MILLIS = 3_000;

  /** The restarts for further listings after which the range lock is widened. */
  private static final int MAX_EXACT_RESTARTS = 2;

  /** A job that has read no more than this commits soon enough to store its scripts. */
  private static final long MAX_BYTES_TO_STORE_SCRIPTS = 1 << 20;

  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Logger LOG = LoggerFactory.getLogger(LargeJob.class);

  private final BatchContext context;
  private final JobBatch batch;
  private final Job job;
  private final long startMillis;
  private final long startNanos;

  /** The exhausted storage quotas that the job is checked against, by key prefix. */
  private Map<ByteString, QuotaState> fullQuotas = Map.of();

  /**
   * Whether the job publishes Pub/Sub messages. They must be written in one Raft log entry, whereas
   * a large job's writes are spread over many. They are therefore sent with the commit decision, so
   * the primary slot ("anchor") must be that of {@code MessageLog.HEAD}. The same holds for a job
   * that counts subscribers.
   */
  private boolean publishes;

  /** The attempts whose subscriber counts could not be validated. */
  private int countConflicts;

  private int aborts;
  private int restarts;

  public LargeJob(BatchContext context, JobBatch batch) {
    this.context = context;
    this.batch = batch;
    this.job = batch.jobs().getFirst();
    this.startMillis = context.wallMillis();
    this.startNanos = context.nanoTime();
    job.tier = ExecutionTier.LONG_WORKER;
  }

  /** Runs the job, and returns a future that completes when the job has its result. */
  public CompletableFuture<?> run() {
    return LoopFutures.repeat(context.environment.loop(), () -> new JobAttempt().start());
  }

  private long ageNanos() {
    return context.nanoTime() - startNanos;
  }

  private CompletableFuture<Boolean> backOff() {
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    context.schedule(
        Math.clamp(ageNanos() / 4, MAX_BACKOFF_NANOS / 100, MAX_BACKOFF_NANOS),
        () -> elapsed.complete(true));
    return elapsed;
  }

  /**
   * Marks each quota that the writes would far exceed as overfull, and returns whether any was
   * newly marked. The job then runs again, and may not add data under such a quota, even if it also
   * removes some. Raft groups reject writes only under a quota that is already full, so a single
   * large job could otherwise exceed a quota many times over.
   */
  private boolean markOverfilledQuotas(LargeCommit writes) {
    Map<ByteString, QuotaState> before = fullQuotas;
    fullQuotas = new LinkedHashMap<>(before);
    context
        .largeJobOptions
        .quotaUsage()
        .get()
        .forEach((prefix, usage) -> {
          if (writes.addedBytes(prefix) > Math.max(usage.remainingBytes(), TxnLimits.MAX_BYTES)) {
            fullQuotas.put(prefix, QuotaState.OVERFULL);
          }
        });
    return !fullQuotas.equals(before);
  }

  /** A single attempt to execute and commit the job. */
  private final class JobAttempt {
    private final long attemptStartNanos = context.nanoTime();
    private final LargeAttempt attempt =
        new LargeAttempt(
            context.router,
            context.environment,
            context.largeJobOptions.recordsPerLogEntry(),
            Slots.of(publishes || job.keys.isEmpty() ? MessageLog.HEAD : job.keys.getFirst()),
            startMillis,
            ((job.lockedRanges.isEmpty() ? FIRST_LEASE_MILLIS : FIRST_LEASE_WITH_RANGES_MILLIS)
                    << aborts)
                + (int)
                    TimeUnit.NANOSECONDS.toMillis(
                        ClusterTimeouts.latencyAllowanceNanos(context.router)));
    private @Nullable LargeCommit commit;
    private int rounds;
    private int unproductiveRounds;

    /**
     * Starts the attempt, and completes with whether another attempt should follow. Completion, and
     * thus the reply, waits until the keys are unlocked, unless a group has timed out.
     */
    CompletableFuture<Boolean> start() {
      return CompletableFuture.completedFuture(true)
          .thenCompose(_ -> execute(new LockingReader(context, attempt, job, countConflicts)))
          .handle((_, failure) -> Optional.ofNullable(failure).map(Throwable::getCause))
          .thenCompose(
              failure -> release(failure.orElse(null)).thenApply(_ -> end(failure.orElse(null))))
          .thenCompose(retry -> retry ? backOff() : CompletableFuture.completedFuture(false));
    }

    private CompletableFuture<?> release(@Nullable Throwable failure) {
      CompletableFuture<?> released = attempt.release();
      // A second timeout at the same group would only delay the error.
      boolean hasTimedOut =
          failure instanceof AttemptFailure cause && cause.kind() == AttemptFailure.Kind.TIMED_OUT;
      return hasTimedOut ? CompletableFuture.allOf() : released;
    }

    private CompletableFuture<?> execute(LockingReader reader) {
      if (!job.keys.isEmpty()) {
        var _ = attempt.begin(); // The first key lock waits for it.
      }
      return (job.lockedRanges.isEmpty()
              ? attempt.begin()
              : attempt.lockRanges(job.lockedRanges, aborts))
          .thenCompose(_ -> LoopFutures.repeat(context.environment.loop(), () -> round(reader)))
          .thenCompose(_ -> commit(reader));
    }

    private void enterPhase(LatencyPhase phase) {
      batch.deadline.timer.enter(phase, context.nanoTime());
    }

    /** Reads what is known to be needed, runs the job, and completes with whether to repeat. */
    private CompletableFuture<Boolean> round(LockingReader reader) {
      if (context.nanoTime() - attemptStartNanos > LargeAttempt.MAX_NANOS_WITHOUT_PROGRESS) {
        throw BatchWorkspace.timeLimitExceeded();
      }
      enterPhase(LatencyPhase.READING);
      return reader
          .read()
          .thenCompose(_ -> {
            enterPhase(LatencyPhase.COMPUTING);
            fullQuotas = context.fullQuotas.mergeWith(fullQuotas);
            // Storing a script for EVALSHA writes a list of scripts that all clients share, which
            // would stay locked until a long job ends.
            job.skipsScriptStorage |=
                job.runsScript
                    && (job.lockedRanges.isEmpty()
                        || reader.heapBytes() > MAX_BYTES_TO_STORE_SCRIPTS);
            boolean waitsForPages = job.isMultiOrScript() && rounds >= ROUNDS_BEFORE_WAITING;
            boolean waitsForKeys = waitsForPages && unproductiveRounds >= 2 * ROUNDS_BEFORE_WAITING;
            BatchWorkspace workspace =
                new BatchWorkspace(context, reader, job, waitsForPages, waitsForKeys);
            BatchRun run = new BatchRun(workspace, List.of(job), QuotaChecker.of(fullQuotas));
            try {
              return LoopFutures.toLoop(
                      LoopFutures.run(
                          () -> compute(reader, run), context.environment.workers().lockingTasks()),
                      context.environment.loop())
                  .thenApply(_ -> commit == null);
            } catch (RejectedExecutionException e) {
              throw new AttemptFailure(
                  AttemptFailure.Kind.YIELDED, "too many large commands are running");
            }
          });
    }

    private void compute(LockingReader reader, BatchRun run) {
      rounds++;
      int keysBefore = reader.reads.keys().size();
      run.run();
      unproductiveRounds +=
          reader.reads.keys().size() - keysBefore < MIN_KEYS_PER_PRODUCTIVE_ROUND ? 1 : 0;
      if (reader.failure != null) {
        throw reader.failure instanceof CompletionException wrapped
            ? wrapped
            : new CompletionException(reader.failure);
      }
      // A page that changed between reads means that the key was no longer locked.
      if (run.sawStalePage) {
        throw AttemptFailure.locksLost();
      }
      if (!run.workspace.unlockedRanges.isEmpty()) {
        LockedRanges.add(job, run.workspace.unlockedRanges, ++restarts > MAX_EXACT_RESTARTS);
        throw new AttemptFailure(AttemptFailure.Kind.RESTARTED, "it lists further keys");
      }
      if (!run.workspace.isDiscarded()) {
        LargeCommit writes = new LargeCommit(attempt, run);
        commit = markOverfilledQuotas(writes) ? null : writes;
      } else {
        reader.memory.require(reader.heapBytes());
      }
    }

    private CompletableFuture<?> commit(LockingReader reader) {
      LargeCommit writes = Objects.requireNonNull(commit);
      if (writes.publishes() && attempt.primarySlot() != Slots.of(MessageLog.HEAD)) {
        publishes = true;
        throw new AttemptFailure(
            AttemptFailure.Kind.RESTARTED, "it publishes, and needs another anchor");
      }
      if (writes.hasTooManyChecks()) {
        countConflicts++;
        throw new AttemptFailure(AttemptFailure.Kind.RESTARTED, "it counts many channels");
      }
      // Writes the job's audit log entries. A failure to do so cancels the job.
      job.audit();
      if (job.mustNotCommit()) {
        throw new AttemptFailure(AttemptFailure.Kind.REFUSED, "it was withdrawn");
      }
      enterPhase(LatencyPhase.COMMITTING);
      return writes.send(reader);
    }

    private boolean end(@Nullable Throwable failure) {
      context.events.largeTransactionEnded(
          failure == null && job.result.exceededLimit == null,
          context.nanoTime() - attemptStartNanos);
      if (failure == null) {
        Objects.requireNonNull(commit).onCommitted();
      } else if (attempt.mayHaveCommitted()) {
        job.setReply(EngineErrors.timeout("its commit got no answer"), CommandOutcome.UNKNOWN);
      } else if (failure instanceof AttemptFailure attemptFailure) {
        if (attemptFailure.kind() == AttemptFailure.Kind.ABORTED
            && commit != null
            && commit.checksCounts()) {
          countConflicts++;
        }
        return onAttemptFailure(attemptFailure);
      } else if (failure instanceof LimitExceeded limit) {
        job.failWithLimit(limit);
      } else {
        LOG.error("a large Redis command failed", failure);
        job.setReply(EngineErrors.INTERNAL, CommandOutcome.ANSWERED);
      }
      return false;
    }
  }

  /** Sets the error reply for the case that no attempt follows, and returns whether to retry. */
  private boolean onAttemptFailure(AttemptFailure attemptFailure) {
    Reply error = EngineErrors.of(attemptFailure.failed());
    boolean isDown =
        !job.lockedRanges.isEmpty()
            && EngineErrors.isGroupDown(attemptFailure.failed())
            && !attemptFailure.failed().isDiskFull();
    job.setReply(error, isDown ? CommandOutcome.GROUP_DOWN : CommandOutcome.ofUnexecuted(error));
    if (attemptFailure.failed().isDiskFull() && job.runsScript && !job.skipsScriptStorage) {
      job.skipsScriptStorage = true;
      return true;
    }
    ByteString quota = FullQuotas.rejectingQuota(attemptFailure.failed());
    if (quota != null && fullQuotas.get(quota) != QuotaState.OVERFULL) {
      fullQuotas = context.fullQuotas.recordRejection(quota, fullQuotas);
      return true;
    }
    return switch (attemptFailure.kind()) {
      case YIELDED -> ageNanos() < LargeAttempt.MAX_LOCK_WAIT_NANOS;
      case RESTARTED -> true;
      case ABORTED -> aborts++ < MAX_ABORTS;
      case TIMED_OUT, REFUSED -> false;
    };
  }
}
