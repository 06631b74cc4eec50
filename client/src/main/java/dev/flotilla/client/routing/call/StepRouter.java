package dev.flotilla.client.routing.call;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** A router as its {@code TxnService} sees it. */
public final class StepRouter {
  /** Of the requests to one group. */
  public static final long MAX_IN_FLIGHT_BYTES = GroupRoute.MAX_IN_FLIGHT_BYTES;

  private final Router router;
  private final RandomGenerator random;
  private final int maxInFlightPerGroup;

  StepRouter(Router router, RandomGenerator random, int maxInFlightPerGroup) {
    this.router = router;
    this.random = random;
    this.maxInFlightPerGroup = maxInFlightPerGroup;
  }

  /**
   * @param deadlineNanos on the clock of {@link #now}
   */
  public CompletableFuture<GroupAnswer> execute(StepRequest step, long deadlineNanos) {
    return execute(step, deadlineNanos, Persistence.UNTIL_DEADLINE);
  }

  public CompletableFuture<GroupAnswer> execute(
      StepRequest step, long deadlineNanos, Persistence persistence) {
    return router.execute(
        step, new CallOptions(Math.max(1, deadlineNanos - now()), null, persistence));
  }

  public SlotTable slots() {
    return router.slots();
  }

  public int level() {
    return router.layout().level();
  }

  /** The newest known term of a group; 0 = none. */
  public long term(int group) {
    return router.leaders.term(group);
  }

  /** The router's session with the slot's present owner. */
  public ClientSession sessionOf(int slot) {
    return router.table.ownerOf(slot).session;
  }

  public int maxInFlightPerGroup() {
    return maxInFlightPerGroup;
  }

  /** See {@link Router#distanceNanos}. */
  public long distanceNanos() {
    return router.distanceNanos();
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
