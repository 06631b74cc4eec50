package dev.flotilla.system.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredKey;
import dev.flotilla.server.config.ClusterConfig;
import java.nio.file.Files;
import java.util.Map;

/** The values of all keys in a cluster, except the keys of the Redis port. */
record PlainKeys(Map<String, String> values) {
  static PlainKeys read(ClusterConfig cluster) {
    FlotillaClientBuilder builder =
        FlotillaClient.builder(cluster.node(1).grpcAddress())
            .timeout(UpgradedCluster.PATIENCE)
            .connectTimeout(UpgradedCluster.PATIENCE);
    if (Files.exists(cluster.secretFile())) {
      builder.secretFile(cluster.secretFile());
    }
    try (FlotillaClient client = builder.connect()) {
      return new PlainKeys(
          client
              .scan(Request.scan("").withValues())
              .filter(key -> !key.text().startsWith("redis/"))
              .collect(
                  toMap(StoredKey::text, key -> new String(key.value().orElseThrow(), UTF_8))));
    }
  }

  /** The load only increments counters, so every other value must equal the earlier one. */
  void assertBetween(PlainKeys earlier, PlainKeys later) {
    assertThat(values.keySet())
        .isNotEmpty()
        .isEqualTo(earlier.values.keySet())
        .isEqualTo(later.values.keySet());
    values.forEach((key, value) -> {
      if (value.matches("\\d+")) {
        assertThat(counter(key)).as(key).isBetween(earlier.counter(key), later.counter(key));
      } else {
        assertThat(value).as(key).isEqualTo(earlier.values.get(key));
      }
    });
  }

  private long counter(String key) {
    return Long.parseLong(values.get(key));
  }
}
