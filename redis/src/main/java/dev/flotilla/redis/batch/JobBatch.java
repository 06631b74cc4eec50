package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.memory.JobMemory;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Waiter;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A batch of {@linkplain Job jobs} that commit together, with their deadline, memory and key
 * reservations. It is also the retry policy of its requests. The scheduler implements the abstract
 * methods, because they depend on the batch's lane or affect it.
 */
public abstract class JobBatch implements RetryPolicy {
  private static final int MAX_UNDECLARED_KEYS = 64;

  public final BatchDeadline deadline;
  final JobMemory memory;
  final KeyReservations reservations;
  private final BatchContext context;

  /** Ends the wait for records, if there is one. */
  Runnable stopReading = () -> {};

  private volatile Runnable stopAwaitingPrepares = () -> {};

  /** Whether {@link #interrupt} was called since the last round of reads ended. */
  volatile boolean isInterrupted;

  /** Whether the latest commit is shared with batches that need other groups. */
  protected volatile boolean sharesCommit;

  /** Whether a lock has rejected a step since the latest commit began. */
  volatile boolean metLock;

  /** Whether the batch has had its second chance to share a transaction. */
  boolean hasSharedAgain;

  /** When the latest commit began. */
  long commitStartNanos;

  /** The earlier commits that have met a lock. */
  int lockedCommits;

  /** Whether the latest commit waits for a {@linkplain CommitTurns turn}, or has had one. */
  volatile boolean takesTurn;

  /** Whether a lock that the latest commit meets leads to a turn, not to a shorter retry. */
  volatile boolean reliesOnTurns;

  /** Whether the latest commit may share a transaction with those of other batches. */
  boolean mayShare;

  protected JobBatch(BatchContext context, BatchDeadline deadline) {
    this.context = context;
    this.deadline = deadline;
    this.memory = new JobMemory(context.environment.memory(), /* isLarge= */ false, 0);
    this.reservations = new KeyReservations(context);
  }

  protected final void releaseMemoryAndReservations() {
    memory.release();
    reservations.release();
  }

  /** Records that a lock has rejected a step. Thread-safe. */
  protected final void recordLock() {
    metLock = true;
    if (!reliesOnTurns) {
      context.commitSizing.recordConflict(jobs().size(), context.nanoTime());
    }
  }

  /** Returns whether a lock has rejected any of the batch's commits. */
  protected final boolean hasMetLock() {
    return metLock || lockedCommits > 0;
  }

  /** Returns whether the commit has met a lock, and gives up in order to wait for a turn. */
  protected final boolean yieldsToTurns() {
    return metLock && reliesOnTurns;
  }

  /** The locks that a turn meets are mostly those that the previous turn is releasing. */
  @Override
  public final int immediateRetries() {
    return takesTurn ? CommitTurns.IMMEDIATE_RETRIES : 0;
  }

  /** Ends the attempt's wait for records or Prepares. A Commit that has been sent goes on. */
  protected final void interrupt() {
    isInterrupted = true;
    stopAwaitingPrepares.run();
    stopReading.run();
  }

  @Override
  public final void onAwaitingPrepares(Runnable stopWaiting) {
    stopAwaitingPrepares = stopWaiting;
    sharesCommit = false;
    if (isInterrupted) {
      isInterrupted = false;
      stopWaiting.run(); // the batch was on a worker, or in the queue of shared commits
    }
  }

  /**
   * Starts the next attempt after a backoff, which goes on while the group's circuit breaker is
   * open. The vain attempts of thousands of batches would take the event loop from other groups.
   */
  final void backOff(RetryCause cause, int group, Runnable attempt) {
    long backoffNanos = deadline.nextBackoffNanos(cause, context.random);
    if (backoffNanos == 0) {
      attempt.run();
      return;
    }
    context.schedule(
        backoffNanos,
        () -> {
          if (context.router.liveness().of(group).isRefusing(anyJob(Job::mayWrite))
              && !deadline.isExpired(context.nanoTime())
              && mayRetry(/* inDoubt= */ false)) {
            backOff(cause, group, attempt);
          } else {
            attempt.run();
          }
        });
  }

  /** Returns whether no time is left to retry after a failure, as far as its cause can tell. */
  final boolean hasTimedOut(RetryCause cause, int group, long nowNanos) {
    return deadline.isExpired(nowNanos)
        && !(cause == RetryCause.GROUP_DOWN
            && group != 0
            && deadline.extendIfAnswering(group, nowNanos));
  }

  public final @Nullable ByteString anyKey(Predicate<ByteString> test) {
    return jobs().stream().flatMap(job -> job.keys.stream()).filter(test).findFirst().orElse(null);
  }

  /**
   * Returns the jobs to their lane if a script competes with other lanes for keys that it has not
   * declared. Hundreds of scripts would otherwise race for each commit, and all but one would lose.
   */
  final boolean requeueIfCompeting(RetryCause cause, @Nullable ReadSet reads) {
    if (reads == null
        || cause.waitCategory != LatencyPhase.LOCK
        || !anyJob(job -> job.runsScript)) {
      return false;
    }
    Set<ByteString> declared =
        jobs().stream().flatMap(job -> job.keys.stream()).collect(Collectors.toSet());
    List<ByteString> names =
        reads.keys().stream()
            .map(key -> key.name)
            .filter(name -> !RedisKeys.isInternal(name) && !declared.contains(name))
            .limit(MAX_UNDECLARED_KEYS)
            .toList();
    return joinLanesOf(names);
  }

  /**
   * Assigns the keys to the first script, unless it already has undeclared ones. If that merges its
   * lane with another, returns all jobs to the lane, and returns true.
   */
  protected abstract boolean joinLanesOf(List<ByteString> undeclared);

  /** Returns all jobs to their lane, and merges that with the balancer's common lane. */
  protected abstract void joinCommonLane();

  protected abstract boolean isInCommonLane();

  /**
   * Returns whether the batch runs beside others of its lane, and may return its jobs to that lane.
   * A job returns only once, because its next batch has a new deadline. It never does after a lock
   * or a failure, which would then hold up the lane's other jobs too.
   */
  protected abstract boolean mayRejoinLane();

  /**
   * Moves the jobs of these woken commands to the front of the batch, and returns whether the batch
   * has changed. If they compete with another batch, all jobs return to the lane instead.
   */
  protected abstract boolean addWaiters(Collection<Waiter> waiters);

  protected abstract List<Job> jobs();

  /** Reports how long the commit may wait or has waited for a turn, which is no stall. */
  protected abstract void onAwaitingTurn(long nanos);

  protected abstract boolean anyJob(Predicate<Job> test);

  /** Returns whether the batch reserves the keys that it reads, as after a recent conflict. */
  protected abstract boolean reservesKeys();

  /** Records a conflict, after which this batch and the next ones reserve their keys. */
  protected abstract void recordConflict(long nowNanos);

  /** Returns whether the {@link CommitSizing} has lowered its limit below this batch's length. */
  protected abstract boolean isTooLong();

  /** Keeps the first {@code count} jobs, and returns the others to the lane for the next batch. */
  protected abstract void keepOnly(int count);

  /**
   * Fails and removes the cancelled jobs, together with the later jobs of their connections.
   * Returns false if no job is cancelled.
   */
  protected abstract boolean dropCancelled();

  /** Releases the batch's resources, reports exceeded limits, and delivers the jobs' results. */
  protected abstract void end();

  protected abstract boolean hasEnded();

  /**
   * Moves the jobs into one new batch per classifier value. Returns an empty list, and changes
   * nothing, if all values are equal.
   */
  protected abstract List<JobBatch> splitBy(Function<JobSource, Object> classifier);

  /**
   * Stalls the batch if some of its groups are {@linkplain
   * dev.flotilla.common.liveness.GroupLiveness late} and others are live. Returns a key of a late
   * group then, but only once for each group, and otherwise null.
   */
  protected abstract @Nullable ByteString awaitLateGroup();

  /** Separates the connections that do not need the awaited group, if there are any. */
  protected abstract List<JobBatch> splitIfStalled();

  /** Clears the awaited group, so that a stalled batch blocks all its keys while it computes. */
  protected abstract void onReadsComplete();

  /** Returns the same as {@link #awaitsOutcome}, without marking the commit as in doubt. */
  protected abstract boolean wantsOutcome();

  protected abstract void markInDoubt();

  /** Returns whether the commit has exceeded its timeout without a known outcome. */
  protected abstract boolean wasInDoubt();
}
