package dev.flotilla.simulation.redis;

import dev.flotilla.kv.KvSettings;
import dev.flotilla.redis.view.ValueSizes;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/**
 * Runs for increments that bypass the lanes. Each throws a {@link Violation} if a rule is broken.
 */
public final class IncrementRuns {
  private static final int KEYS = 32;

  private IncrementRuns() {}

  /** The state machine gives the replies that the commands' handlers would. */
  public static void repliesAreThoseOfRedis(long seed) {
    CountingCluster cluster = new CountingCluster(seed, 3, 4);
    expect(cluster, i -> "SET padded" + i + " 007", "OK");
    expect(cluster, i -> "SET largest" + i + " " + Long.MAX_VALUE, "OK");
    expect(cluster, i -> "DECRBY new" + i + " 5", "-5");
    expect(cluster, i -> "INCR padded" + i, "-ERR value is not an integer or out of range");
    expect(cluster, i -> "INCR largest" + i, "-ERR increment or decrement would overflow");
  }

  private static void expect(CountingCluster cluster, IntFunction<String> command, String reply) {
    List<String> replies = cluster.run(KEYS, i -> List.of(command.apply(i)));
    if (!replies.stream().allMatch(reply::equals)) {
      throw new Violation("an increment replies as in Redis", command.apply(0) + ": " + replies);
    }
  }

  /** A client that keeps incrementing a key does not starve a MULTI at another balancer. */
  public static void aTransactionGetsItsTurn(long seed) {
    CountingCluster cluster = new CountingCluster(seed, 3, 1);
    SimulatedRedisPort other =
        new SimulatedRedisPort(
            cluster.world,
            cluster.world.balancers().getFirst().process(),
            KvSettings.DEFAULT.maxValueBytes(),
            ValueSizes.INLINE,
            /* bypassesCache= */ true,
            SimulatedRedisPort.JobMode.ORDINARY_WITHOUT_FAULTS,
            new SplittableRandom(seed));
    List<String> sums = new ArrayList<>();
    keepIncrementing(cluster.port.connectLongLived(false), sums);
    cluster.runUntil("the counter rises", () -> sums.size() > 20);

    List<String> replies = new ArrayList<>();
    other
        .connectLongLived(false)
        .sendForLastReply(List.of("MULTI", "INCR counter", "INCR other", "EXEC"), replies::add);
    cluster.runUntil("the MULTI ends", () -> !replies.isEmpty() || sums.size() > 200);
    if (replies.isEmpty() || replies.getFirst().startsWith("-")) {
      throw new Violation("increments starve no transaction", sums.size() + " ran: " + replies);
    }
  }

  private static void keepIncrementing(SimulatedRedisPort.Connection link, List<String> sums) {
    link.sendForLastReply(
        List.of("INCR counter"),
        sum -> {
          sums.add(sum);
          keepIncrementing(link, sums);
        });
  }
}
