package dev.flotilla.redis.listing;

import dev.flotilla.client.coordinator.RangeLock;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.redis.listing.DatabaseListing.Query;
import dev.flotilla.redis.listing.DatabaseListing.Result;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the listings of single commands, such as KEYS and DBSIZE, each under a {@link RangeLock}.
 * Equal listings that wait share the next lock and its result. A listing of several pages exchanges
 * its lock for a snapshot after the first, and keeps the lock only if a snapshot has failed. This
 * class is confined to the event loop.
 */
final class LockedListings {
  private static final int MAX_LOST_LOCKS = 3;
  private static final long COUNTER_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Lists without a lock, from the second page on in the given snapshot unless that is null. */
  interface PageReader {
    CompletableFuture<Result> list(
        Query query,
        LongPredicate reserveMemory,
        @Nullable Supplier<CompletableFuture<Long>> takeSnapshot);
  }

  private final KvService router;
  private final EngineEnvironment environment;
  private final PageReader lister;

  /** The listings that have read nothing yet, so that their instant is still to come. */
  private final Map<Query, Listing> waiting = new LinkedHashMap<>();

  LockedListings(KvService router, EngineEnvironment environment, PageReader lister) {
    this.router = router;
    this.environment = environment;
    this.lister = lister;
  }

  CompletableFuture<Result> list(Query query, LongPredicate reserveMemory) {
    Listing listing = waiting.get(query);
    if (listing == null) {
      listing = new Listing(query, reserveMemory);
      waiting.put(query, listing);
      listing.start();
    }
    return listing.done;
  }

  private final class Listing {
    final CompletableFuture<Result> done = new CompletableFuture<>();
    private final Query query;
    private final LongPredicate reserveMemory;
    private final long startMillis = environment.wallMillis().getAsLong();
    private final long startNanos = environment.nanoTime();

    private boolean usesSnapshot = true;

    /** Whether the lock was held until the attempt exchanged it, or null if it has not. */
    private @Nullable CompletableFuture<Boolean> exchanged;

    Listing(Query query, LongPredicate reserveMemory) {
      this.query = query;
      this.reserveMemory = reserveMemory;
    }

    void start() {
      var _ =
          (query.isDatabaseSize() ? prepareCounters() : attempt(0))
              .whenComplete((result, unexpected) -> {
                waiting.remove(query, this);
                if (unexpected == null) {
                  done.complete(result);
                } else {
                  done.completeExceptionally(unexpected);
                }
              });
    }

    /**
     * Counts without the lock until the groups' counters are ready. After a move or a mass expiry
     * that takes many steps, for which no writer should wait.
     */
    private CompletableFuture<Result> prepareCounters() {
      CountKeyspace count =
          CountKeyspace.newBuilder().setDatabase(RedisKeys.databaseOf(query.prefix())).build();
      CompletableFuture<Result> counted = new CompletableFuture<>();
      return LoopFutures.repeat(
              environment.loop(),
              () ->
                  onLoop(CounterRound.run(router, environment.router(), count))
                      .thenCompose(round -> {
                        if (round.failure() instanceof Failed failed
                            && failed.code() != FailureCode.KEY_LOCKED) {
                          counted.complete(Result.of(query, failed));
                        }
                        return round.failure() instanceof KvAnswer.KeyCounts counts
                            ? shouldCountAgain(counts.count().getState())
                            : CompletableFuture.completedFuture(false);
                      }))
          .thenCompose(_ -> counted.isDone() ? counted : attempt(0));
    }

    private CompletableFuture<Boolean> shouldCountAgain(KeyspaceCount.State state) {
      boolean hasTime = environment.nanoTime() - startNanos < ClusterTimeouts.timeoutNanos(router);
      if (!hasTime || state == KeyspaceCount.State.STATE_COUNTING_EXPIRED) {
        return CompletableFuture.completedFuture(hasTime);
      }
      CompletableFuture<Boolean> paused = new CompletableFuture<>();
      environment.after(COUNTER_PAUSE_NANOS, environment.loop(), () -> paused.complete(true));
      return paused;
    }

    private CompletableFuture<Result> attempt(int losses) {
      RangeLock lock =
          RangeLock.forSnapshot(
              router, environment.router(), List.of(query.lockedKeys()), startMillis, losses);
      return RangeLocks.acquire(lock, router, environment)
          .thenCompose(failure -> {
            waiting.remove(query, this);
            return failure.isPresent()
                ? CompletableFuture.completedFuture(Result.of(query, failure.get()))
                : listUnder(lock, losses);
          });
    }

    private CompletableFuture<Result> listUnder(RangeLock lock, int losses) {
      exchanged = null;
      CompletableFuture<Result> listed =
          lister.list(query, reserveMemory, usesSnapshot ? () -> exchange(lock) : null);
      return listed
          .handle((result, _) -> {
            CompletableFuture<Boolean> released = onLoop(lock.release());
            if (result == null
                || result.transientFailure() != null
                || result.isTooLarge()
                || result.lacksMemory()) {
              return listed;
            }
            CompletableFuture<Boolean> wasHeld = exchanged == null ? released : exchanged;
            return wasHeld.thenCompose(isValid -> {
              if (isValid && exchanged != null && result.error() != null) {
                usesSnapshot = false;
                return attempt(losses);
              }
              return isValid ? listed : retry(losses + 1);
            });
          })
          .thenCompose(next -> next);
    }

    private CompletableFuture<Long> exchange(RangeLock lock) {
      exchanged = onLoop(lock.exchangeForSnapshot());
      return exchanged.thenApply(_ -> lock.attempt().getRandom());
    }

    private CompletableFuture<Result> retry(int losses) {
      Failed lost =
          Failed.notApplied(0, 0, FailureCode.KEY_LOCKED, "the listing has lost its lock");
      return losses <= MAX_LOST_LOCKS
          ? attempt(losses)
          : CompletableFuture.completedFuture(Result.of(query, lost));
    }
  }

  private <T> CompletableFuture<T> onLoop(CompletableFuture<T> future) {
    return LoopFutures.toLoop(future, environment.loop());
  }
}
