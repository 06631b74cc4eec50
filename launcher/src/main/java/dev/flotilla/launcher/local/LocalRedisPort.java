package dev.flotilla.launcher.local;

import dev.flotilla.launcher.cluster.Preflight;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The choice of the Redis port for a local cluster's balancer. An explicitly configured port must
 * be free. Otherwise the port is derived from the HTTP port, and a conflict only disables the Redis
 * API, because many machines already run Redis.
 *
 * @param config the cluster configuration with the chosen port, if any
 * @param problem why the port cannot be opened, or null if it can be or is not wanted
 */
record LocalRedisPort(ClusterConfig config, @Nullable String problem) {
  static final String SETTING = "balancer.redis";

  /** Chooses the Redis port, and fails if an explicitly configured one is in use. */
  static LocalRedisPort choose(ClusterConfig config, Overrides overrides) {
    Optional<Endpoint> defaultPort =
        LocalLayout.defaultRedisEndpoint(config.balancer().listen().port());
    requireFree(config);
    if (config.balancer().redis() != null || overrides.contains(SETTING) || defaultPort.isEmpty()) {
      return new LocalRedisPort(config, null);
    }
    HostPort address = defaultPort.get().listen();
    Optional<String> conflict =
        Preflight.allAddresses(config).entrySet().stream()
            .filter(entry -> entry.getValue().port() == address.port())
            .map(entry -> "used for " + entry.getKey())
            .findFirst()
            .or(() -> Preflight.describePortOwner(address));
    return conflict.isEmpty()
        ? new LocalRedisPort(config.with(config.balancer().withRedis(defaultPort.get())), null)
        : new LocalRedisPort(
            config,
            "none, because port %d is %s; choose another with --set %s=HOST:PORT"
                .formatted(address.port(), conflict.get(), SETTING));
  }

  /** Returns the listen addresses of all Redis, stale-read and Sentinel ports, by setting. */
  static Map<String, HostPort> listenAddresses(ClusterConfig config) {
    Map<String, HostPort> addresses = new LinkedHashMap<>();
    config.redisPorts().forEach((key, port) -> addresses.put(key, port.listen()));
    return addresses;
  }

  static void requireFree(ClusterConfig config) {
    Preflight.requireTlsIfExposed(config, listenAddresses(config));
    listenAddresses(config)
        .forEach((key, address) ->
            Preflight.requireFreePorts(
                Map.of(key, address),
                "Choose another address with --set %s=HOST:PORT, or none with --set %s="
                    .formatted(key, key)));
  }
}
