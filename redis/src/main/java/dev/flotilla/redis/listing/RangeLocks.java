package dev.flotilla.redis.listing;

import dev.flotilla.client.coordinator.RangeLock;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Takes range locks for Redis commands, which wait for other locks as long as a flush does. */
public final class RangeLocks {
  private static final long ANNOUNCE_INTERVAL_NANOS = WaitingFlush.TTL_NANOS / 3;

  private RangeLocks() {}

  /** Completes on the event loop, with the reason if the lock was not taken. */
  public static CompletableFuture<Optional<Failed>> acquire(
      RangeLock lock, KvService router, EngineEnvironment environment) {
    CompletableFuture<Optional<Failed>> acquired =
        lock.acquire(ClusterTimeouts.timeoutNanos(router), LockWaitPolicy.MAX_BLOCKED_NANOS);
    announceUntil(acquired, router, environment, /* isAnnounced= */ false);
    return LoopFutures.toLoop(acquired, environment.loop());
  }

  /** Large transactions that follow each other would starve the lock, as they would a flush. */
  private static void announceUntil(
      CompletableFuture<?> acquired,
      KvService router,
      EngineEnvironment environment,
      boolean isAnnounced) {
    environment.after(
        ANNOUNCE_INTERVAL_NANOS,
        environment.loop(),
        () -> {
          if (!acquired.isDone()) {
            WaitingFlush.announce(router);
            announceUntil(acquired, router, environment, /* isAnnounced= */ true);
          } else if (isAnnounced) {
            WaitingFlush.withdraw(router);
          }
        });
  }
}
