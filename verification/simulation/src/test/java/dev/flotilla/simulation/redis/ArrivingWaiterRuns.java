package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;

/** A push and a DEL arrive while a BLPOP is still reading its key for the first time. */
public final class ArrivingWaiterRuns {
  private ArrivingWaiterRuns() {}

  /** Throws a {@link Violation} if the BLPOP misses the element. */
  public static void pushFollowsSlowPop() {
    PausableCluster cluster = new PausableCluster(PausableCluster.ONE_LOOP_SEED, /* groups= */ 1);
    cluster.delayMillis = request -> request.hasQuery() ? 50 : 0;
    List<String> replies = new ArrayList<>();
    cluster
        .base
        .port
        .connectLongLived(/* readsStale= */ false)
        .sendForLastReply(List.of("BLPOP list 0"), replies::add);
    cluster.pass(10);
    cluster.delayMillis = _ -> 0;
    cluster.send(List.of("RPUSH list element", "DEL list"), _ -> {});
    cluster.pass(500);
    if (!replies.equals(List.of("[list, element]"))) {
      throw new Violation("a write follows the pop that came before it", "the pop got " + replies);
    }
  }
}
