package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.TimePart;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the slow log entries of pipelined commands. The commands of a pipeline wait
 * together, so thousands can be slow for the same reason. Only one of them is logged per second.
 * Thread-safe.
 */
final class SlowPipelines {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_BURSTS = 1_024;

  /**
   * The key by which operations are deduplicated. It includes the command and script, so that a
   * slow script is not suppressed by the commands that were delayed with it.
   */
  private record Kind(String connection, String command, @Nullable String script, TimePart cause) {}

  /**
   * A series of overlapping slow operations.
   *
   * @param keptNanos the end time of the last operation that was logged
   * @param lastNanos the end time of the last operation
   */
  private record Burst(long keptNanos, long lastNanos) {}

  private final SequencedMap<Kind, Burst> bursts = new LinkedHashMap<>();

  /** Records a slow operation, and returns whether a recent entry already represents it. */
  boolean repeats(OperationRecord operation, TimePart cause) {
    String connection = operation.connection();
    if (connection.equals(operation.address())) {
      return false; // an address without a port may cover many connections
    }
    Kind kind = new Kind(connection, operation.command(), operation.script(), cause);
    return repeats(kind, operation.endNanos() - operation.nanos(), operation.endNanos());
  }

  private synchronized boolean repeats(Kind kind, long startNanos, long endNanos) {
    Burst burst = bursts.get(kind);
    if (burst != null
        && startNanos - burst.lastNanos() < 0
        && endNanos - burst.keptNanos() < INTERVAL_NANOS) {
      bursts.putLast(kind, new Burst(burst.keptNanos(), endNanos));
      return true;
    }
    bursts.putLast(kind, new Burst(endNanos, endNanos));
    if (bursts.size() > MAX_BURSTS) {
      bursts.pollFirstEntry();
    }
    return false;
  }
}
