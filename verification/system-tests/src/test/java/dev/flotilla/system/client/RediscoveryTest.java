package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client that knows only a balancer's address, while the node behind it changes its port. */
@Tag("slow")
class RediscoveryTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final int balancerPort = FreePorts.base();
  @TempDir private Path temp;
  private @Nullable InJvmCluster cluster;

  private void restart(String name) throws IOException {
    stop();
    ClusterBuilder builder =
        ClusterBuilder.in(temp.resolve(name)).named(name).nodes(1).group("g1", "n1");
    cluster = builder.balancerPort(balancerPort).inThisJvm();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.stop(PATIENCE);
    }
  }

  @Test
  void aClientFindsItsClusterAgainAndRefusesAnotherOne() throws IOException {
    restart("first");
    try (FlotillaClient client = connect();
        FlotillaClient watching = connect()) {
      client.put("before", "1");
      restart("first");
      assertThat(client.get("before")).isPresent();

      ShardedWatch watch = watching.watch("after", client.watch("after").position());
      client.put("after", "1");
      assertThat(watch.next(PATIENCE)).extracting(Change::key).containsExactly("after");

      restart("second");
      FlotillaClient impatient = client.withTimeout(Duration.ofMillis(500));
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThatThrownBy(() -> impatient.put("k", "v"))
                  .isInstanceOf(NotAppliedException.class)
                  .hasMessageContaining("belongs to cluster 'second', not to 'first'"));
    }
  }

  private FlotillaClient connect() {
    return FlotillaClient.builder("http://127.0.0.1:" + balancerPort)
        .connectTimeout(PATIENCE)
        .timeout(PATIENCE)
        .connect();
  }
}
