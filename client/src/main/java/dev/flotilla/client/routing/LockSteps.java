package dev.flotilla.client.routing;

import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The steps that end an attempt of a transaction. Each goes to the present owners of its slots, and
 * may be repeated. Thread-safe. Futures always complete normally, by the timeout or shortly after.
 */
public interface LockSteps {
  /**
   * Asks for the attempt's decision. If it has none, it never will.
   *
   * @return the locks that the decision lists, or no locks if there is no decision. Empty = the
   *     anchor gave no answer
   */
  CompletableFuture<Optional<List<SlotLock>>> abort(Attempt attempt, long timeoutNanos);

  /**
   * Applies the attempt's locks that have these numbers, and drops its other locks in these slots.
   *
   * @return whether the owner of every slot has confirmed it
   */
  CompletableFuture<Boolean> resolve(Attempt attempt, List<SlotLock> locks, long timeoutNanos);

  /**
   * Deletes decisions. All their locks must have been resolved.
   *
   * @return whether every anchor has confirmed it
   */
  CompletableFuture<Boolean> forget(List<Attempt> attempts, long timeoutNanos);
}
