package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.client.routing.cache.RollCalls;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the Redis ports, of which there is at least one. The ports' options differ only
 * in the address, and are null for a disabled port.
 *
 * @param listen the main port's address, certificates, proxies and drain timeout
 * @param stale the port for stale reads
 * @param sentinel the port that emulates Redis Sentinel, which requires the main port
 * @param anonymousSentinel whether the Sentinel port answers unauthenticated clients
 * @param maxConnections the limit for all ports together, of which one address may use only a part
 *     unless it is a trusted proxy
 */
public record RedisOptions(
    @Nullable HttpOptions listen,
    @Nullable HttpOptions stale,
    @Nullable HttpOptions sentinel,
    boolean anonymousSentinel,
    int maxConnections) {
  public static final int DEFAULT_CONNECTIONS = 10_000;

  /** The maximum age of a stale read within a data centre. */
  public static final long STALE_MILLIS = maxStalenessMillis(0);

  public static final String STALE_READS_NOTICE = "reads may be " + STALE_MILLIS + " ms old";

  /** Returns the maximum age of a stale read, given the round trip to the farthest node. */
  public static long maxStalenessMillis(long roundTripNanos) {
    return Math.ceilDiv(RollCalls.staleBoundNanos(roundTripNanos), 1_000_000);
  }

  /** Returns the options of an enabled port, for the settings that all ports share. */
  HttpOptions sharedPortOptions() {
    return listen != null ? listen : Objects.requireNonNull(stale);
  }
}
