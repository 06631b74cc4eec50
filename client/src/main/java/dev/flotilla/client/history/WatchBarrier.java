package dev.flotilla.client.history;

import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.proto.mvcc.v1.StoreState;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a watch has delivered all writes that have been acknowledged so far. A transaction is
 * acknowledged at its decision, but has events in its other groups only when their locks end. So
 * the barrier first waits for the present locks, and then for the watch to reach the groups'
 * positions. Confined to the watch's event loop.
 */
final class WatchBarrier {
  private static final long MIN_POLL_NANOS = 250_000L;

  private final KeyWatches watches;
  private final Predicate<EpochRound.Result<MvccAnswer>> isReached;
  private final Consumer<Boolean> callback;
  private final long startNanos;
  private @Nullable EpochRound<MvccAnswer> query;
  private EpochRound.@Nullable Result<MvccAnswer> first;
  private boolean isDone;

  WatchBarrier(
      KeyWatches watches,
      Predicate<EpochRound.Result<MvccAnswer>> isReached,
      Consumer<Boolean> callback) {
    this.watches = watches;
    this.isReached = isReached;
    this.callback = callback;
    this.startNanos = watches.loop.nanoTime();
  }

  void start(long timeoutNanos) {
    watches.loop.after(timeoutNanos, () -> finish(/* hasPassed= */ false));
    queryPositions();
  }

  private void queryPositions() {
    query = watches.queryPositions();
    watches.loop.whenDone(
        query.result(),
        (positions, failure) -> {
          if (failure != null) {
            finish(/* hasPassed= */ false);
            return;
          }
          first = first == null ? positions : first;
          if (hasLocksOf(first, positions)) {
            pollLater(this::queryPositions);
          } else {
            await(positions);
          }
        });
  }

  /** Returns whether a group still has a lock that it may have had at its earlier answer. */
  static boolean hasLocksOf(
      EpochRound.Result<MvccAnswer> earlier, EpochRound.Result<MvccAnswer> now) {
    return now.answers().keySet().stream()
        .anyMatch(group -> {
          long oldest = stateOf(now, group).getOldestLockMillis();
          return oldest != 0 && oldest <= stateOf(earlier, group).getClockMillis();
        });
  }

  private static StoreState stateOf(EpochRound.Result<MvccAnswer> round, int group) {
    return round.answers().get(group) instanceof MvccAnswer.Read read
        ? read.result().getState()
        : StoreState.getDefaultInstance();
  }

  private void await(EpochRound.Result<MvccAnswer> positions) {
    if (isReached.test(positions)) {
      finish(/* hasPassed= */ true);
    } else {
      pollLater(() -> await(positions));
    }
  }

  /** Pauses for a quarter of the time that has passed, so that a long wait costs few polls. */
  private void pollLater(Runnable poll) {
    watches.loop.after(
        MIN_POLL_NANOS + (watches.loop.nanoTime() - startNanos) / 4,
        () -> {
          if (!isDone) {
            poll.run();
          }
        });
  }

  private void finish(boolean hasPassed) {
    if (!isDone) {
      isDone = true;
      if (query != null) {
        query.stop();
      }
      callback.accept(hasPassed);
    }
  }
}
