package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.client.routing.cache.RollCalls;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The ports for Redis's clients, of which there is at least one. They differ only in their address.
 *
 * @param listen its address, certificates and trusted proxies, and how long a stop waits; null =
 *     none
 * @param stale the same of a second port, whose reads may be a moment old; null = none
 * @param maxConnections of both ports; one address may have a quarter of them, unless it is a
 *     trusted proxy
 */
public record RedisOptions(
    @Nullable HttpOptions listen, @Nullable HttpOptions stale, int maxConnections) {
  public static final int DEFAULT_CONNECTIONS = 10_000;

  /** How old the reads of the second port may be within a data centre. */
  public static final long STALE_MILLIS = staleMillis(0);

  /** The same for people. */
  public static final String STALE_READS = "reads may be " + STALE_MILLIS + " ms old";

  /** How old the reads of the second port may be, with this round trip to the farthest node. */
  public static long staleMillis(long roundTripNanos) {
    return Math.ceilDiv(RollCalls.staleBoundNanos(roundTripNanos), 1_000_000);
  }

  /** For what the ports have in common. */
  HttpOptions either() {
    return listen != null ? listen : Objects.requireNonNull(stale);
  }
}
