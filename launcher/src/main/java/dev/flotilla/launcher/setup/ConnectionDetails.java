package dev.flotilla.launcher.setup;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.Overrides;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses and credentials that an application needs to connect, as printed by {@code flotilla
 * setup finish}.
 *
 * @param masterNames the master names that Sentinel clients ask for
 * @param token the user's token, or null if the one that an earlier run saved has been revoked
 * @param ca the path of the certificate authority's certificate
 */
record ConnectionDetails(
    List<String> sentinels,
    List<String> masterNames,
    List<String> redis,
    List<String> http,
    List<String> etcd,
    String user,
    @Nullable String token,
    String ca) {
  /** Collects the addresses of all balancers, and the first balancer's master names. */
  static ConnectionDetails of(ClusterConfig config, Path tls, @Nullable String token) {
    return new ConnectionDetails(
        addresses(config, "redis-sentinel", ""),
        ConfiguredBalancers.select(
                _ -> config, config.balancers().getFirst().name(), Overrides.none(), _ -> false)
            .config()
            .balancer()
            .masterNames(),
        addresses(config, "redis", "rediss://"),
        addresses(config, "http", "https://"),
        addresses(config, "etcd", "https://"),
        InitialUsers.APP,
        token,
        tls.resolve("ca.crt").toString());
  }

  private static List<String> addresses(ClusterConfig config, String key, String scheme) {
    return ClusterMachine.all(config).stream()
        .flatMap(machine -> Stream.ofNullable(machine.balancer().ports().get(key)))
        .map(endpoint -> scheme + endpoint.advertise())
        .toList();
  }

  String text() {
    return line("Sentinels", sentinels)
        + line("master name", masterNames)
        + line("user", List.of(user))
        + line("password", token == null ? List.of() : List.of(token))
        + line("CA for TLS", List.of(ca))
        + line("Redis", redis)
        + line("HTTP", http)
        + line("etcd", etcd);
  }

  private static String line(String label, List<String> values) {
    return values.isEmpty() ? "" : "  %-13s%s%n".formatted(label, String.join(" ", values));
  }
}
