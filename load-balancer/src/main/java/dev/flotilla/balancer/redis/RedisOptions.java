package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.http.HttpOptions;

/**
 * The port for Redis's clients.
 *
 * @param listen its address, certificates and trusted proxies, and how long a stop waits
 * @param maxConnections one address may have a quarter of them, unless it is a trusted proxy
 */
public record RedisOptions(HttpOptions listen, int maxConnections) {
  public static final int DEFAULT_CONNECTIONS = 10_000;
}
