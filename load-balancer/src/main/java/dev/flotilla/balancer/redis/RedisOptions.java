package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.http.HttpOptions;
import org.jspecify.annotations.Nullable;

/**
 * The port for Redis's clients.
 *
 * @param listen its address, certificates and trusted proxies, and how long a stop waits
 * @param stale the same of a second port, whose reads may be a moment old; null = none
 * @param maxConnections of both ports; one address may have a quarter of them, unless it is a
 *     trusted proxy
 */
public record RedisOptions(HttpOptions listen, @Nullable HttpOptions stale, int maxConnections) {
  public static final int DEFAULT_CONNECTIONS = 10_000;
}
