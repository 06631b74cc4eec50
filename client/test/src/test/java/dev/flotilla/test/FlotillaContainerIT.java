package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.spring.FlotillaAutoConfiguration;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.RespSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.testcontainers.DockerClientFactory;

/** Runs this checkout's image. It needs an engine, and the base of deploy/docker/make-base.sh. */
@SpringJUnitConfig
@DirtiesContext
final class FlotillaContainerIT {
  private static final String IMAGE = "flotilla:test-library";

  @ServiceConnection
  private static final FlotillaContainer FLOTILLA =
      new FlotillaContainer(IMAGE).withImagePullPolicy(_ -> false);

  @Configuration
  @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
  static class Application {}

  @BeforeAll
  static void buildImage(@TempDir Path temp) throws Exception {
    assumeTrue(Boolean.parseBoolean(System.getenv("TESTCONTAINERS_RYUK_DISABLED")), "Ryuk is on");
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "no container engine answers");
    Path log = temp.resolve("log");
    ProcessBuilder build =
        new ProcessBuilder(
            Checkout.ROOT.resolve("deploy/docker/build.sh").toString(),
            "--base",
            System.getProperty("flotilla.container.base", "flotilla-base:bookworm"),
            "--jdk",
            System.getProperty("java.home"),
            "--rehearse",
            "no",
            "--tag",
            IMAGE);
    build.environment().put("FLOTILLA_PREPARED", "1");
    Process process = build.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(Duration.ofMinutes(10)) && process.exitValue() == 0)
          .as(Files.readString(log))
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void theApplicationAndEveryPortReachTheContainer(@Autowired FlotillaClient bean)
      throws Exception {
    bean.put("redis/0/greeting", "hello");
    bean.keyspace().put("greeting", "hi");

    try (FlotillaClient own = FLOTILLA.connect();
        RespSocket redis =
            new RespSocket(new Socket(), URI.create(FLOTILLA.redisUrl()).getPort())) {
      assertThat(own.get("redis/0/greeting").orElseThrow().text()).isEqualTo("hello");
      assertThat(redis.call("STRLEN greeting")).isEqualTo(":5");
    }
    try (var health = URI.create(FLOTILLA.etcdUrl() + "/health").toURL().openStream()) {
      assertThat(health).asString(UTF_8).contains("true");
    }
  }
}
