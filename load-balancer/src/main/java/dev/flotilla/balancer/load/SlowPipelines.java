package dev.flotilla.balancer.load;

import dev.flotilla.client.routing.TimePart;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a pipeline wait together, so if one is slow, thousands are. One a second tells
 * the slow log enough. Thread-safe.
 */
final class SlowPipelines {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_BURSTS = 1_024;

  /** A script shares its time with the commands beside it, which must not hide it. */
  private record Kind(String connection, String command, @Nullable String script, TimePart cause) {}

  /** When the last operation ended that got an entry, and the last one at all. */
  private record Burst(long keptNanos, long lastNanos) {}

  private final SequencedMap<Kind, Burst> bursts = new LinkedHashMap<>();

  /** Takes note of a slow operation, and tells whether a recent entry stands for it already. */
  boolean repeats(OperationRecord operation, TimePart cause) {
    String connection = operation.connection();
    if (connection.equals(operation.address())) {
      return false; // without a port, it may be many callers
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
