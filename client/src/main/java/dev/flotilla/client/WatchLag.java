package dev.flotilla.client;

import dev.flotilla.client.routing.WatchPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Proves that a watch is not stale. A heartbeat is no proof, because a replica that is cut off may
 * serve the watch. So a <i>check</i> notes the time, and then asks the leaders for their positions.
 * Once the watch has returned everything up to them, it has returned all changes before that time.
 *
 * <p>The thread that reads the watch drives the checks, and only {@link #isCurrent} is thread-safe.
 */
final class WatchLag {
  private static final long DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration SHORTEST = Duration.ofMillis(100);
  private static final Duration LONGEST = Duration.ofDays(36_500);

  /** Asks for the positions, with at most the given timeout in nanoseconds. */
  private final LongFunction<CompletableFuture<Outcome<WatchPosition>>> query;

  private final LongSupplier nanoTime;
  private volatile long maxNanos = DEFAULT_NANOS;

  /** All changes before this time have been returned. It is null before the first proof. */
  private volatile @Nullable Long provenNanos;

  // The current check waits first for the answer, and then for the watch to reach its position.
  private @Nullable Long askedNanos;
  private @Nullable CompletableFuture<Outcome<WatchPosition>> answer;
  private @Nullable WatchPosition awaited;

  /** Why the last query has failed, or null if it has not. */
  private Outcome.@Nullable NotApplied<WatchPosition> failure;

  /** When the last call of the watch ended, or null before the first. */
  private @Nullable Long leftNanos;

  /** Before this time, a stale watch waits for a proof instead of failing. */
  private long graceEndNanos;

  /** Whether the caller has been told since the last proof. */
  private boolean reported;

  WatchLag(LongFunction<CompletableFuture<Outcome<WatchPosition>>> query, LongSupplier nanoTime) {
    this.query = query;
    this.nanoTime = nanoTime;
  }

  /** Records that the watch starts at a position which was asked for at this time. */
  void startAt(long nanos) {
    askedNanos = nanos;
    provenNanos = nanos;
  }

  void setMax(Duration max) {
    if (max.compareTo(SHORTEST) < 0) {
      throw new IllegalArgumentException("a maximum lag is 100 ms or more: " + max);
    }
    maxNanos = (max.compareTo(LONGEST) < 0 ? max : LONGEST).toNanos();
  }

  long maxNanos() {
    return maxNanos;
  }

  /** Returns whether all changes that are older than the maximum lag have been returned. */
  boolean isCurrent() {
    return nanosUntilStale() > 0;
  }

  long nanosUntilStale() {
    Long proven = provenNanos;
    return proven == null ? 0 : maxNanos - (nanoTime.getAsLong() - proven);
  }

  /**
   * Begins a call of the watch. No check runs between calls, so a rare caller gets time for one.
   */
  void enter() {
    long now = nanoTime.getAsLong();
    if (leftNanos == null || (now - leftNanos > maxNanos / 3 && failure == null)) {
      graceEndNanos = now + maxNanos / 3 * 2;
      reported = false;
    }
  }

  void leave() {
    leftNanos = nanoTime.getAsLong();
  }

  /**
   * Advances the checks.
   *
   * @param returned the position up to which earlier calls have returned the changes
   * @throws NotAppliedException when the watch is stale, at most three times in each period
   */
  void update(WatchPosition returned) {
    finishCheck(returned);
    if (answer == null && awaited == null && nanosUntilCheck() <= 0) {
      askedNanos = nanoTime.getAsLong();
      answer = query.apply(maxNanos / 3 * 2);
      finishCheck(returned);
    }
    long now = nanoTime.getAsLong();
    if (!isCurrent() && now - graceEndNanos >= 0) {
      graceEndNanos = now + maxNanos / 3;
      // A position can be out of reach, as in a group that has been removed meanwhile.
      if (askedNanos != null && now - askedNanos > DEFAULT_NANOS) {
        awaited = null;
      }
      throw stale();
    }
  }

  private void finishCheck(WatchPosition returned) {
    if (answer != null && answer.isDone()) {
      Outcome<WatchPosition> outcome = answer.join();
      answer = null;
      failure = outcome instanceof Outcome.NotApplied<WatchPosition> refusal ? refusal : null;
      awaited = failure == null ? outcome.orElseThrow() : null;
    }
    if (awaited != null && returned.hasReached(awaited)) {
      awaited = null;
      provenNanos = askedNanos;
      reported = false;
    }
  }

  private long nanosUntilCheck() {
    long pause = failure == null ? maxNanos / 3 : Math.min(maxNanos / 3, RETRY_NANOS);
    return askedNanos == null ? 0 : pause - (nanoTime.getAsLong() - askedNanos);
  }

  /** Returns the answer that {@link #update} has not seen yet, if a query is under way. */
  Optional<CompletableFuture<?>> pendingAnswer() {
    return Optional.ofNullable(answer);
  }

  /** Returns the position that the watch must reach for the next proof, if that is known. */
  @Nullable WatchPosition awaited() {
    return awaited;
  }

  /**
   * Returns how long to wait for changes before the next {@link #update}. A stale watch waits
   * beyond the caller's timeout, because an empty result would claim that nothing has changed.
   */
  long nanosToWait(long timeoutLeftNanos) {
    long untilFailure = Math.max(nanosUntilStale(), graceEndNanos - nanoTime.getAsLong());
    long untilCheck = answer == null && awaited == null ? nanosUntilCheck() : maxNanos / 3;
    long wait = Math.min(untilFailure, untilCheck);
    boolean mustWait = timeoutLeftNanos <= 0 && !isCurrent() && !hasGivenUp();
    return Math.max(0, mustWait ? wait : Math.min(wait, timeoutLeftNanos));
  }

  /**
   * Returns whether a call whose timeout has passed may report that nothing has changed, or must
   * still wait for a proof.
   *
   * @throws NotAppliedException when the watch is stale, and no proof is to be expected soon
   */
  boolean mayReturnNothing() {
    boolean current = isCurrent();
    if (!current && hasGivenUp()) {
      throw stale();
    }
    return current;
  }

  private boolean hasGivenUp() {
    return reported || failure != null;
  }

  private NotAppliedException stale() {
    reported = true;
    if (failure != null && failure.reason() != Outcome.Reason.UNAVAILABLE) {
      return new NotAppliedException(failure);
    }
    return new NotAppliedException(
        Outcome.Reason.UNAVAILABLE,
        "the watch may be more than %d ms behind: %s. It loses no change if you call it again"
            .formatted(
                TimeUnit.NANOSECONDS.toMillis(maxNanos),
                failure != null
                    ? failure.message()
                    : answer != null ? "the cluster does not answer" : "it has not caught up"));
  }
}
