package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.redis.CountingCluster.Cost;
import dev.flotilla.simulation.world.Violation;
import java.util.List;

/** Runs in which a balancer's event loops, whose number the seed chooses, share the write queue. */
public final class SharedQueueRuns {
  private static final int SETS = 256;

  /** Each of three replicas writes a key and its slot's revision, and a few sessions. */
  private static final int MAX_RECORDS_PER_SET = 9;

  private SharedQueueRuns() {}

  /** Throws a {@link Violation} if SETs are applied twice, which their replies would not show. */
  public static void setFromAllLoops(long seed) {
    CountingCluster cluster = new CountingCluster(seed, /* groupCount= */ 3, /* connections= */ 64);
    long before = setAll(cluster);
    long records = setAll(cluster) - before;
    if (records > SETS * MAX_RECORDS_PER_SET) {
      throw new Violation(
          "a write takes effect once", SETS + " SETs wrote " + records + " records");
    }
  }

  private static long setAll(CountingCluster cluster) {
    cluster.run(SETS, i -> List.of("SET key" + i + " x"));
    return cluster.settleAndCount().getOrDefault(Cost.WRITTEN_RECORDS, 0L);
  }
}
