package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The deadline of a transaction, and the back-off between the retries of its steps. Only one thread
 * at a time may use an instance.
 */
final class TxnDeadline {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_DEADLINE_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long MAX_RESOLVE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The round trips to wait after dropping locks, so that a transaction that waits for those keys
   * can retry first. Between sites, that takes far longer than the usual back-off.
   */
  private static final int YIELD_ROUND_TRIPS = 3;

  /** The time for another transaction to lock its keys, commit and unlock them, in steps. */
  private static final int STEPS_PER_TURN = 4;

  private static final int MAX_YIELDED_TURNS = 4;
  private static final long MAX_BULK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Coordinator coordinator;
  private final TxnPlan plan;

  private final StepRouter router;

  private final long timeoutNanos;
  private final RetryPolicy retryPolicy;
  private long deadlineNanos;
  private long pausedNanos;
  private long lastSentNanos;
  private int yieldedTurns;

  private final long startNanos;

  /** Why {@link #rejectingGroup} last rejected a step, or null if no step has been rejected. */
  private @Nullable RetryReason retryReason;

  private int rejectingGroup;

  /** Whether a Commit was sent whose outcome is unknown. */
  private volatile boolean inDoubt;

  TxnDeadline(Coordinator coordinator, TxnPlan plan, long timeoutNanos, RetryPolicy retryPolicy) {
    this.coordinator = coordinator;
    this.router = coordinator.router;
    this.plan = plan;
    this.timeoutNanos = timeoutNanos;
    this.retryPolicy = retryPolicy;
    this.startNanos = router.now();
    this.deadlineNanos = startNanos + timeoutNanos;
  }

  /** Records that a group has rejected a step for a transient reason. */
  void recordRejection(StepAnswer rejection, RetryReason reason) {
    router.events().retried(rejection.group(), reason);
    retryReason = reason;
    rejectingGroup = rejection.group();
    if (reason == RetryReason.KEY_LOCKED) {
      retryPolicy.onLocked(rejection.result().getLocked().getKey());
    }
    recordWait(reason.phase());
  }

  /** Reports, for latency statistics, that the transaction has waited in a phase until now. */
  void recordWait(LatencyPhase phase) {
    retryPolicy.onWait(phase, rejectingGroup, startNanos, router.now());
  }

  private boolean resume(boolean hasTime) {
    if (retryReason != null) {
      recordWait(retryReason.phase());
    }
    retryPolicy.onRetry();
    return hasTime && mayRetry();
  }

  /**
   * Marks the Commit as in doubt. If the retry policy asks to wait for the outcome, restarts the
   * timeout and returns true.
   */
  boolean extendWhileInDoubt() {
    inDoubt = true;
    if (coordinator.isClosed() || !retryPolicy.awaitsOutcome()) {
      return false;
    }
    deadlineNanos = router.now() + timeoutNanos;
    return true;
  }

  int immediateRetries() {
    return retryPolicy.immediateRetries();
  }

  /** The retry policy decides until a Commit is in doubt, and after that only the deadline. */
  boolean mayRetry() {
    return inDoubt || retryPolicy.mayRetry(/* inDoubt= */ false);
  }

  CompletableFuture<GroupAnswer> send(StepRequest step) {
    long sentNanos = router.now();
    lastSentNanos = sentNanos;
    long stepDeadlineNanos = retryPolicy.timesEachStep() ? sentNanos + timeoutNanos : deadlineNanos;
    if (stepDeadlineNanos - sentNanos > 0) {
      return router
          .execute(step, stepDeadlineNanos, inDoubt ? RetryPolicy.UNTIL_DEADLINE : retryPolicy)
          .thenApply(answer -> {
            if (answer instanceof StepAnswer done && done.isOk()) {
              retryPolicy.onStepSucceeded(done.group(), router.now() - sentNanos);
            }
            return answer;
          });
    }
    int group = step.group(router.slots());
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(
            group, 0, KvAnswer.FailureCode.TIMEOUT, "no time was left for the next step"));
  }

  /** Returns a future that completes with the Prepares, or when the wait for them times out. */
  CompletableFuture<Void> awaitPrepares(List<CompletableFuture<GroupAnswer>> answers) {
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new));
    if (!inDoubt) {
      retryPolicy.onAwaitingPrepares(() -> all.complete(null));
    }
    long waitNanos = retryPolicy.prepareTimeoutNanos();
    if (waitNanos > 0) {
      // After a pause of this process, the second timer leaves time to read the waiting responses.
      Runnable lastChance = () -> router.timer().after(waitNanos / 5, () -> all.complete(null));
      RouterEnvironment.Cancellable timer = router.timer().after(waitNanos / 5 * 4, lastChance);
      var unused = all.thenRun(timer::cancel);
    }
    return all;
  }

  /** Reports that a part's Prepare is still unanswered, and returns the attempt's failure. */
  KvAnswer.Failed recordLatePrepare(TxnPart part) {
    int group = router.slots().groupOf(part.firstSlot());
    retryPolicy.onPrepareTimeout(group);
    return KvAnswer.Failed.notApplied(
        group, 0, KvAnswer.FailureCode.TIMEOUT, "the group was too slow to prepare");
  }

  /**
   * Returns how long Resolve may wait. Other balancers wait for the locks meanwhile, so it is
   * short.
   */
  long resolveDelayNanos() {
    return retryPolicy.delaysResolve()
        ? Math.min(MAX_RESOLVE_DELAY_NANOS, 2 * (router.now() - startNanos))
        : 0;
  }

  /** Returns how much longer the transaction may wait before it retries a rejected step. */
  long maxWaitNanos() {
    // An attempt just before the deadline would time out, turning a definite failure into an
    // unknown outcome.
    long marginNanos =
        Math.min(timeoutNanos / 8, MAX_DEADLINE_MARGIN_NANOS) + 2 * router.wanRttNanos();
    return Math.max(0, deadlineNanos - marginNanos - router.now());
  }

  /**
   * Backs off, and completes with whether a retry is allowed. The delay grows with the total
   * back-off so far, and has jitter so that two conflicting transactions do not collide again.
   */
  CompletableFuture<Boolean> backOff() {
    return backOff(/* hasDroppedLocks= */ false);
  }

  /** Like {@link #backOff()}, but longer if other transactions should get the dropped locks. */
  CompletableFuture<Boolean> backOff(boolean hasDroppedLocks) {
    if (coordinator.isClosed()) {
      return CompletableFuture.completedFuture(false);
    }
    if (inDoubt) {
      var unused = extendWhileInDoubt();
    }
    long base = Math.clamp(pausedNanos / 4, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
    long jittered = base / 2 + coordinator.random.nextLong(base);
    long maxWait = maxWaitNanos();
    pausedNanos += jittered;
    long total =
        jittered
            + Math.max(
                hasDroppedLocks ? YIELD_ROUND_TRIPS * router.wanRttNanos() : 0,
                bulkPauseNanos(hasDroppedLocks));
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    router.timer().after(Math.min(total, maxWait), () -> done.complete(resume(total < maxWait)));
    return done;
  }

  /**
   * Returns the extra back-off of a bulk write that has met a lock. Its rejected steps cost the
   * groups almost as much as successful ones, so quick retries would leave them no time for the
   * lock's holder.
   */
  private long bulkPauseNanos(boolean hasDroppedLocks) {
    if (inDoubt
        || retryReason != RetryReason.KEY_LOCKED
        || !plan.isBlindBulkWrite()
        || !mayRetry()) {
      return 0;
    }
    int steps = hasDroppedLocks ? STEPS_PER_TURN * Math.min(++yieldedTurns, MAX_YIELDED_TURNS) : 1;
    long limit =
        Math.min(
            hasDroppedLocks ? MAX_BULK_PAUSE_NANOS : TxnAttempt.MAX_WAIT_NANOS / 4,
            maxWaitNanos() / 2);
    long mean = Math.min(steps * (router.now() - lastSentNanos), limit);
    return mean / 2 + coordinator.random.nextLong(mean + 1);
  }
}
