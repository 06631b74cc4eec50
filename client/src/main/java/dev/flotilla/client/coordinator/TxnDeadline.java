package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The time that a transaction has, and its pauses. One thread at a time may use it. */
final class TxnDeadline {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_RESERVE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Coordinator coordinator;
  private final StepRouter router;
  private final long timeoutNanos;
  private final Persistence persistence;
  private long deadlineNanos;
  private long pausedNanos;

  private final long startNanos;

  /** What the last step has met, and where; null = nothing was in its way. */
  private @Nullable RetryReason obstacle;

  private int obstacleGroup;

  /** Whether a Commit has been left without an answer. */
  private volatile boolean inDoubt;

  TxnDeadline(Coordinator coordinator, long timeoutNanos, Persistence persistence) {
    this.coordinator = coordinator;
    this.router = coordinator.router;
    this.timeoutNanos = timeoutNanos;
    this.persistence = persistence;
    this.startNanos = router.now();
    this.deadlineNanos = startNanos + timeoutNanos;
  }

  /** A group has refused a step for now. */
  void meet(int group, RetryReason reason) {
    router.events().retried(group, reason);
    obstacle = reason;
    obstacleGroup = group;
    noteWait(reason.awaited());
  }

  /** Tells the caller that the time until now was spent on this. */
  void noteWait(TimePart part) {
    persistence.waited(part, obstacleGroup, startNanos, router.now());
  }

  private boolean resume(boolean hasTime) {
    if (obstacle != null) {
      noteWait(obstacle.awaited());
    }
    persistence.beganAgain();
    return hasTime && mayRepeat();
  }

  /** A Commit is in doubt. Begins the time anew, and returns true, if the caller waits to know. */
  boolean renewForDoubt() {
    inDoubt = true;
    if (coordinator.isClosed() || !persistence.awaitsOutcome()) {
      return false;
    }
    deadlineNanos = router.now() + timeoutNanos;
    return true;
  }

  /** Whether the caller wants another try. Once in doubt, only the deadline ends the tries. */
  boolean mayRepeat() {
    return inDoubt || persistence.mayRepeat(false);
  }

  CompletableFuture<GroupAnswer> send(StepRequest step) {
    if (deadlineNanos - router.now() > 0) {
      return router.execute(
          step, deadlineNanos, inDoubt ? Persistence.UNTIL_DEADLINE : persistence);
    }
    int group = step.group(router.slots());
    return CompletableFuture.completedFuture(
        KvAnswer.Failed.notApplied(
            group, 0, KvAnswer.FailureCode.TIMEOUT, "no time was left for the next step"));
  }

  /** How long it may still wait for a key. */
  long patienceNanos() {
    // A try just before the deadline would only turn a certain outcome into an unknown one.
    long reserveNanos = Math.min(timeoutNanos / 8, MAX_RESERVE_NANOS) + 2 * router.distanceNanos();
    return Math.max(0, deadlineNanos - reserveNanos - router.now());
  }

  /**
   * Pauses before another try, and tells whether there may be one. The pause grows with those so
   * far. It varies, so that two transactions that are in each other's way do not meet again.
   */
  CompletableFuture<Boolean> pause() {
    return pause(0);
  }

  /** The same, for so many round trips longer where the nodes are distant. */
  CompletableFuture<Boolean> pause(int roundTrips) {
    if (coordinator.isClosed()) {
      return CompletableFuture.completedFuture(false);
    }
    if (inDoubt) {
      var unused = renewForDoubt();
    }
    long usual = Math.clamp(pausedNanos / 4, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
    long wanted = usual / 2 + coordinator.random.nextLong(usual);
    long patience = patienceNanos();
    pausedNanos += wanted;
    long total = wanted + roundTrips * router.distanceNanos();
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    router.timer().after(Math.min(total, patience), () -> over.complete(resume(total < patience)));
    return over;
  }
}
