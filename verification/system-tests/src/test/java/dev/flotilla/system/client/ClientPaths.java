package dev.flotilla.system.client;

import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A base for tests that run with a direct client, and with a token through a balancer. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ClientPaths {
  GuardedCluster cluster;
  FlotillaClient ann;

  @BeforeAll
  void startCluster(@TempDir Path temp) throws IOException {
    cluster = new GuardedCluster(temp, 1);
    ann = cluster.connectAs("ann");
  }

  @AfterAll
  void stopCluster() {
    ann.close();
    cluster.close();
  }

  Stream<Named<FlotillaClient>> clients() {
    return Stream.of(Named.of("directly", cluster.direct), Named.of("with a token", ann));
  }
}
