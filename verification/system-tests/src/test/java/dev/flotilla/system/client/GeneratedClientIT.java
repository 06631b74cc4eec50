package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Generates a Python client from a balancer's {@code /openapi.yaml}, and runs it. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class GeneratedClientIT {
  private static final Path GENERATOR =
      Checkout.ROOT.resolve("load-balancer/target/dependency/openapi-generator-cli.jar");
  private static final Path PYTHON =
      Path.of(
          Objects.requireNonNullElse(
              System.getenv("OPENAPI_PYTHON"),
              System.getProperty("user.home") + "/.cache/flotilla/openapi-python/bin/python"));

  @TempDir private Path temp;

  @Test
  void pythonClientKeepsSessionsAndLimitsRates() throws Exception {
    assumeTrue(Files.exists(GENERATOR) && Files.exists(PYTHON), ".ci/full installs the tools");
    ClusterConfig config =
        ClusterBuilder.in(temp).tls(false).nodes(1).group("g1", "n1").group("g2", "n1").write();
    String url = "http://" + config.balancer().listen();
    String client = temp.resolve("client").toString();
    try (InJvmCluster _ = ClusterBuilder.inThisJvm(config).awaitReady()) {
      HostTools.run(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-XX:TieredStopAtLevel=1",
          "-jar",
          GENERATOR.toString(),
          "generate",
          "-g",
          "python",
          "--global-property",
          "apiTests=false,modelTests=false,apiDocs=false,modelDocs=false",
          "-i",
          url + "/openapi.yaml",
          "-o",
          client);

      String program = "src/test/resources/openapi/use_client.py";
      assertThat(HostTools.run("env", "PYTHONPATH=" + client, PYTHON.toString(), program, url))
          .contains("rate limited");
    }
  }
}
