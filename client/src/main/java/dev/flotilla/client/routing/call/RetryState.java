package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import io.github.resilience4j.retry.Retry;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The retry state of a request that the {@link Router} sends to a Raft group: why it waits between
 * two attempts, for how long, and what it reports if the wait never ends. Immutable, so a {@link
 * RouteCall} (the request in flight) reads it under its monitor and uses it outside the monitor.
 *
 * <p>A request waits in one of two ways. After a <i>fault</i> it backs off, and has a limited
 * number of attempts. For a <i>handover</i> (a slot migration, the release of a locked key, or a
 * leadership transfer) it waits until the deadline, and uses up no attempts. Overload starts as a
 * fault, and is waited for like a handover once the attempts or the budget are used up.
 */
final class RetryState {
  /** The state of a request whose first attempt has not ended. */
  static final RetryState INITIAL = new RetryState(null, "", null, /* isHandover= */ false);

  /**
   * The reasons that a healthy group gives when it cannot serve a key at present. Each is waited
   * for like a handover, and does not count against a circuit breaker.
   */
  private static final Set<RetryReason> KEY_REASONS =
      EnumSet.of(RetryReason.WRONG_SHARD, RetryReason.SLOT_MOVING, RetryReason.KEY_LOCKED);

  private static final long MIN_HANDOVER_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_HANDOVER_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A request without an answer for this long triggers a search for a newer leader. */
  private static final long SUSPECT_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final int SUSPECT_AFTER_ROUND_TRIPS = 3;

  /** Interval of further searches for this request. */
  private static final long SUSPECT_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final @Nullable RetryReason reason;
  private final String detail;
  private final boolean isHandover;

  /** Counts the faults at the current group, or is null before the first fault. */
  private final Retry.@Nullable AsyncContext<RetryReason> faults;

  private RetryState(
      @Nullable RetryReason reason,
      String detail,
      Retry.@Nullable AsyncContext<RetryReason> faults,
      boolean isHandover) {
    this.isHandover = isHandover;
    this.reason = reason;
    this.detail = detail;
    this.faults = faults;
  }

  /** Returns the retry reason in a state machine's response, or null if the response is final. */
  static @Nullable RetryReason reasonIn(GroupAnswer answer) {
    if (answer instanceof KvAnswer.Failed failed) {
      for (RetryReason reason : KEY_REASONS) {
        if (reason.code() == failed.code()) {
          return reason;
        }
      }
    }
    return null;
  }

  /** Returns how long a request waits for a response before it searches for a newer leader. */
  static long leaderCheckDelay(Op op, RetryPolicy policy, boolean again, long wanRttNanos) {
    if (op == Op.MVCC_WATCH) {
      return policy.pollCheckNanos(); // a long poll is expected to wait
    }
    return again
        ? SUSPECT_EVERY_NANOS
        : SUSPECT_AFTER_NANOS + SUSPECT_AFTER_ROUND_TRIPS * wanRttNanos;
  }

  RetryState forHandover(RetryReason next) {
    return new RetryState(next, next == reason ? detail : "", faults, /* isHandover= */ true);
  }

  RetryState afterFault(RetryReason next, String nextDetail, RetryBudget retries) {
    // An overload may have used up the attempts that a failover needs.
    boolean endsOverload = reason == RetryReason.OVERLOADED && next != reason;
    return new RetryState(
        next,
        nextDetail,
        faults == null || endsOverload ? retries.begin() : faults,
        /* isHandover= */ false);
  }

  /** Returns the state for a new group, where the attempt count starts over. */
  RetryState resetAttempts() {
    return new RetryState(reason, detail, null, isHandover);
  }

  /** Returns whether the last wait was a long pause, in which many newer commands may pass. */
  boolean hasPausedForOverload() {
    return isHandover && reason == RetryReason.OVERLOADED;
  }

  /** Returns whether the request waits for its key, which says nothing about the group's health. */
  boolean isWaitingForKey() {
    return KEY_REASONS.contains(reason);
  }

  /**
   * Resumes the request after a pause for a handover, or times it out if the deadline is near.
   * Except in an overload, the pause grows with the wait: a short handover adds little, and a stuck
   * one causes little load.
   */
  void pause(
      Router router, GroupRoute group, long startNanos, long deadlineNanos, Runnable resume) {
    long leftNanos = deadlineNanos - router.now() - 2 * group.wanRtt.nanos(router.now());
    long pauseNanos =
        reason == RetryReason.OVERLOADED
            ? group.retries.overloadPauseNanos(deadlineNanos - startNanos)
            : Math.clamp(
                (router.now() - startNanos) / 8,
                MIN_HANDOVER_PAUSE_NANOS,
                MAX_HANDOVER_PAUSE_NANOS);
    // An attempt just before the deadline would time out, turning a definite failure into an
    // unknown outcome.
    if (leftNanos > 2 * pauseNanos) {
      router.timer.after(pauseNanos, resume);
    }
  }

  /**
   * Counts the fault of {@link #afterFault}, and resumes the request immediately or after a
   * back-off.
   *
   * @param termTried the term of the leader that the failed attempt went to
   * @param needsLeader false when any replica may answer
   * @return false when no attempt is left, and the request is not resumed
   */
  boolean backOff(Router router, int group, long termTried, boolean needsLeader, Runnable resume) {
    RetryReason fault = Objects.requireNonNull(reason);
    long delayMillis = Objects.requireNonNull(faults).onResult(fault);
    if (delayMillis == RetryBudget.NONE_LEFT) {
      return false;
    }
    router.events.retried(group, fault);
    Leader known = router.leaders.get(group);
    boolean newer = known != null && known.term() > termTried;
    // Without a known leader no back-off is needed: leader discovery pauses between its rounds.
    boolean finderWaits = known == null && needsLeader;
    if (newer || finderWaits) {
      resume.run();
    } else {
      router.timer.after(TimeUnit.MILLISECONDS.toNanos(delayMillis), resume);
    }
    return true;
  }

  /**
   * Returns the reason to report at the deadline. Before its first attempt a request waits for a
   * leader, so it uses {@code REDIRECTED}, which is reported as "no leader".
   */
  RetryReason reasonAtDeadline() {
    return reason == null ? RetryReason.REDIRECTED : reason;
  }

  String messageAtDeadline() {
    return reason == RetryReason.OVERLOADED ? messageToGiveUp("") : reasonAtDeadline().message();
  }

  /** Returns the reason to report when no attempts or no retry budget are left. */
  RetryReason reasonToGiveUp() {
    return reason == null ? RetryReason.OVERLOADED : reason;
  }

  /** Leaves out the last attempt's detail if that is the cause which the caller appends. */
  String messageToGiveUp(String appended) {
    String message = reasonToGiveUp().message();
    return detail.isEmpty() || detail.equals(appended) ? message : message + ": " + detail;
  }
}
