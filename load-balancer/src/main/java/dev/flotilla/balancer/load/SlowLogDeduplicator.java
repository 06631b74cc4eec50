package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.LatencyPhase;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the slow log entries of pipelined commands. They wait together, so thousands can be
 * slow for the same reason. Only one of them is logged per second. Thread-safe.
 */
final class SlowLogDeduplicator {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_BURSTS = 1_024;

  /**
   * The key by which operations are deduplicated. It includes the command and script, so that a
   * slow script is not suppressed by the commands that were delayed with it.
   */
  private record BurstKey(
      String connection, String command, @Nullable String script, LatencyPhase cause) {}

  /** A series of overlapping slow operations: when the last logged one and the last one ended. */
  private record Burst(long loggedNanos, long lastNanos) {}

  private final SequencedMap<BurstKey, Burst> bursts = new LinkedHashMap<>();

  /** Records a slow operation, and returns whether a recent entry already represents it. */
  boolean isDuplicate(OperationRecord operation, LatencyPhase cause) {
    String connection = operation.connection();
    if (connection.equals(operation.address())) {
      return false; // an address without a port may cover many connections
    }
    BurstKey key = new BurstKey(connection, operation.command(), operation.script(), cause);
    return isDuplicate(key, operation.endNanos() - operation.nanos(), operation.endNanos());
  }

  private synchronized boolean isDuplicate(BurstKey key, long startNanos, long endNanos) {
    Burst burst = bursts.get(key);
    if (burst != null
        && startNanos - burst.lastNanos() < 0
        && endNanos - burst.loggedNanos() < INTERVAL_NANOS) {
      bursts.putLast(key, new Burst(burst.loggedNanos(), endNanos));
      return true;
    }
    bursts.putLast(key, new Burst(endNanos, endNanos));
    if (bursts.size() > MAX_BURSTS) {
      bursts.pollFirstEntry();
    }
    return false;
  }
}
