package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

@Tag("slow")
@Timeout(180)
final class BigKeysTest {
  @TempDir private Path directory;

  @Test
  void redisCliFindsTheKeyThatDuFinds() throws Exception {
    assumeTrue(StartScript.isOnPath("redis-cli"), "it needs redis-cli");
    ClusterBuilder builder =
        ClusterBuilder.in(directory).nodes(1).group("g1", "n1").group("g2", "n1").redisPort();
    try (InJvmCluster cluster = builder.inThisJvm().awaitReady()) {
      String redis = "redis://" + cluster.config().balancer().redis().advertise();
      String members =
          IntStream.range(0, 3_000).mapToObj(i -> " 1 member" + i).collect(Collectors.joining());
      redisCli(redis, "SET small x\nHSET cart a b\nZADD top" + members + "\n");
      CommandRun du = new CommandRun();
      assertThat(du.run("du", "redis/0/", "-o", "json", "-c", builder.file().toString()))
          .as(du::err)
          .isZero();
      JsonNode largest = Json.MAPPER.readTree(du.out()).path("largest").get(0);

      assertThat(largest.path("key").asString()).isEqualTo("redis/0/top");
      long withoutPrefix = largest.path("bytes").asLong() - "redis/0/".length();
      assertThat(withoutPrefix).isGreaterThan(100_000);
      assertThat(redisCli(redis, "", "--memkeys"))
          .containsPattern("top\\W* has " + withoutPrefix + " bytes");
      assertThat(redisCli(redis, "", "--bigkeys"))
          .contains("Sampled 3 keys")
          .containsPattern("top\\W* has 3000 members");
    }
  }

  private String redisCli(String url, String input, String... options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("redis-cli", "-u", url));
    command.addAll(List.of(options));
    Process process =
        new ProcessBuilder(command)
            .redirectInput(Files.writeString(directory.resolve("input"), input).toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
