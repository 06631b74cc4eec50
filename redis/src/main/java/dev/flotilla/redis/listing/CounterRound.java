package dev.flotilla.redis.listing;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Reads the key counters of all groups in one scatter-gather round. All responses must belong to
 * the same epoch of the slot table, so that a migrating slot is counted exactly once. The result is
 * not a snapshot, because each group responds at a different instant. Thread-safe.
 */
final class CounterRound implements EpochRound.GroupQuery<KvAnswer> {
  /**
   * The minimum pause between two requests to a group. A group builds its counters by scanning some
   * more of its keys on each request, and the pause leaves it time for clients.
   */
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final KvService router;
  private final RouterEnvironment environment;
  private final CountKeyspace query;
  private final CallOptions options;
  private final long startNanos;

  private CounterRound(KvService router, RouterEnvironment environment, CountKeyspace query) {
    this.router = router;
    this.environment = environment;
    this.query = query;
    this.options = ClusterTimeouts.callOptions(router);
    this.startNanos = environment.ticker().nanoTime();
  }

  /**
   * Starts a round. The result's responses are of type {@link KvAnswer.KeyCounts}. A failure is
   * either a {@link KvAnswer.Failed}, or the response of a group that is still building its
   * counters or has not determined how many of its stored keys have expired and must be left out.
   */
  static CompletableFuture<EpochRound.Result<KvAnswer>> run(
      KvService router, RouterEnvironment environment, CountKeyspace query) {
    CounterRound round = new CounterRound(router, environment, query);
    return EpochRound.start(router::layout, environment.timer(), round).result();
  }

  /** Returns the counts, with one element for each database in each group. */
  static Stream<DatabaseCount> countsOf(EpochRound.Result<KvAnswer> result) {
    return result.answers().values().stream()
        .flatMap(answer -> ((KvAnswer.KeyCounts) answer).count().getDatabasesList().stream());
  }

  @Override
  public List<Integer> groups(Layout layout) {
    return layout.slots().groups();
  }

  @Override
  public CompletableFuture<KvAnswer> send(int group) {
    if (elapsedNanos() >= options.timeoutNanos()) {
      return CompletableFuture.completedFuture(timedOut(group, RetryReason.SLOT_MOVING));
    }
    GroupPoll poll = new GroupPoll(group);
    poll.send();
    return poll.result;
  }

  /**
   * Returns whether the response is a complete count for this epoch. A frozen response omits slots
   * that a migration is handing over.
   */
  @Override
  public boolean isValidAt(KvAnswer answer, long epoch) {
    return !isFailure(answer)
        && answer instanceof KvAnswer.KeyCounts counted
        && counted.epoch() == epoch
        && !counted.frozen();
  }

  @Override
  public boolean isFailure(KvAnswer answer) {
    return !(answer instanceof KvAnswer.KeyCounts counted
        && (counted.frozen() || counted.count().getState() == KeyspaceCount.State.STATE_COUNTED));
  }

  private long elapsedNanos() {
    return environment.ticker().nanoTime() - startNanos;
  }

  private static KvAnswer timedOut(int group, RetryReason reason) {
    return KvAnswer.Failed.notApplied(group, 0, reason.code(), reason.message());
  }

  /**
   * Polls one group until it has built its counters, and the locks that existed at its first
   * response are released. Such a lock may hold a committed write that is not counted yet.
   */
  private final class GroupPoll {
    final CompletableFuture<KvAnswer> result = new CompletableFuture<>();
    private final int group;
    private long epoch = -1;

    /**
     * The creation time of the newest lock to wait for. Later locks had not committed when the
     * round began, and waiting for them too would starve the round under constant writes.
     */
    private long lockCutoffMillis;

    GroupPoll(int group) {
      this.group = group;
    }

    void send() {
      var _ =
          router
              .execute(new KvRequest.Count(group, query), options.remainingAfter(elapsedNanos()))
              .thenAccept(this::onResponse)
              .exceptionally(unexpected -> {
                result.completeExceptionally(unexpected);
                return null;
              });
    }

    private void onResponse(KvAnswer answer) {
      if (!(answer instanceof KvAnswer.KeyCounts counted) || counted.frozen()) {
        result.complete(answer);
        return;
      }
      KeyspaceCount count = counted.count();
      if (counted.epoch() != epoch) {
        // Set the cutoff at the first response, and again after a slot migration. The locks that
        // arrive with a slot carry timestamps from another group's clock, so they may be above the
        // previous cutoff although they predate the round.
        epoch = counted.epoch();
        // The group's time as of its last applied log entry.
        lockCutoffMillis = count.getAppliedMillis();
      }
      if (count.hasOldestLockMillis() && count.getOldestLockMillis() <= lockCutoffMillis) {
        awaitLocks();
      } else if (count.getState() == KeyspaceCount.State.STATE_SCANNING && hasTimeLeft()) {
        environment.timer().after(MIN_PAUSE_NANOS, this::send);
      } else {
        result.complete(answer);
      }
    }

    /**
     * Returns whether to keep polling. Polling stops at half the timeout, so that the round reports
     * the unfinished scan or the lock as the cause of its failure, instead of a mere timeout.
     */
    private boolean hasTimeLeft() {
      return elapsedNanos() < options.timeoutNanos() / 2;
    }

    private void awaitLocks() {
      long pauseNanos = Math.clamp(elapsedNanos() / 4, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
      if (hasTimeLeft()) {
        environment.timer().after(pauseNanos, this::send);
      } else {
        result.complete(timedOut(group, RetryReason.KEY_LOCKED));
      }
    }
  }
}
