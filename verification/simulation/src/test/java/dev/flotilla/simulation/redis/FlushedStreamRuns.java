package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;

/** Readers of consumer groups are blocked while a large database is flushed. */
public final class FlushedStreamRuns {
  private static final int READERS = 8;
  private static final long MAX_DELAY_NANOS = 20_000_000;

  private FlushedStreamRuns() {}

  public static void readersLearnOfFlush(long seed) {
    CountingCluster cluster = new CountingCluster(seed, 1, 16);
    cluster.run(6_000, i -> List.of("SET k" + i + " v"));
    cluster.run(READERS, i -> List.of("XGROUP CREATE jobs" + i + " g $ MKSTREAM"));
    List<String> replies = new ArrayList<>();
    for (int i = 0; i < READERS; i++) {
      cluster
          .port
          .connectLongLived(/* readsStale= */ false)
          .sendForLastReply(
              List.of("XREADGROUP GROUP g me BLOCK 0 STREAMS jobs" + i + " >"), replies::add);
    }
    runFor(cluster, 10 * MAX_DELAY_NANOS);
    cluster.run(1, _ -> List.of("FLUSHDB"));
    runFor(cluster, MAX_DELAY_NANOS);
    if (replies.stream().filter(reply -> reply.startsWith("-NOGROUP")).count() < READERS) {
      throw new Violation("a blocked reader learns of a flush at once", "they got " + replies);
    }
  }

  private static void runFor(CountingCluster cluster, long nanos) {
    long until = cluster.world.timeline().nowNanos() + nanos;
    cluster.runUntil("time passes", () -> cluster.world.timeline().nowNanos() >= until);
  }
}
