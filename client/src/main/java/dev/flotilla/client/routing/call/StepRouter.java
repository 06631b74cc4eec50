package dev.flotilla.client.routing.call;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.StepRequest;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * The view of a {@link Router} that the transaction coordinator uses to send steps (the individual
 * requests of a two-phase commit or snapshot read).
 */
public final class StepRouter {
  /** The limit on the bytes of the requests in flight to one group. */
  public static final long MAX_IN_FLIGHT_BYTES = GroupRoute.MAX_IN_FLIGHT_BYTES;

  private final Router router;
  private final RandomGenerator random;
  private final int maxInFlightPerGroup;

  StepRouter(Router router, RandomGenerator random, int maxInFlightPerGroup) {
    this.router = router;
    this.random = random;
    this.maxInFlightPerGroup = maxInFlightPerGroup;
  }

  /** Sends a step and retries it until the deadline, which is on the clock of {@link #now}. */
  public CompletableFuture<GroupAnswer> execute(StepRequest step, long deadlineNanos) {
    return execute(step, deadlineNanos, RetryPolicy.UNTIL_DEADLINE);
  }

  public CompletableFuture<GroupAnswer> execute(
      StepRequest step, long deadlineNanos, RetryPolicy retryPolicy) {
    return router.execute(
        step, new CallOptions(Math.max(1, deadlineNanos - now()), null, retryPolicy));
  }

  /** Completes just before the next request to the slot's group, or after {@code maxWaitNanos}. */
  public CompletableFuture<Void> awaitRequest(int slot, long maxWaitNanos) {
    return router.table.ownerOf(slot).piggyback.awaitRequest(maxWaitNanos);
  }

  /** Returns the router itself, for requests that are no steps of transactions. */
  public KvService service() {
    return router;
  }

  public SlotTable slots() {
    return router.slots();
  }

  /** Returns the cluster's feature level as far as it is known. */
  public int level() {
    return router.layout().level();
  }

  /** Returns the newest known term of a group, or 0 if none is known. */
  public long term(int group) {
    return router.leaders.term(group);
  }

  /** Returns the router's retry session with the slot's current owner. */
  public ClientSession sessionOf(int slot) {
    return router.table.ownerOf(slot).session;
  }

  public int maxInFlightPerGroup() {
    return maxInFlightPerGroup;
  }

  /** Returns the round-trip time to the farthest node, or 0 within a data centre. */
  public long wanRttNanos() {
    return router.wanRttNanos();
  }

  public long now() {
    return router.now();
  }

  public RouterEnvironment.Timer timer() {
    return router.timer;
  }

  public RandomGenerator random() {
    return random;
  }

  public RouterEvents events() {
    return router.events;
  }
}
