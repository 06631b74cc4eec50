package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.NewForms.LARGEST;
import static dev.flotilla.system.redis.NewForms.succeed;
import static dev.flotilla.system.redis.RedisCallers.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the data written by {@link NewForms} and the value size limit carry over from one
 * in-JVM cluster to another.
 */
@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class NewFormsTest {
  @TempDir private Path temp;

  private ClusterBuilder describe(String name, String... groups) {
    ClusterBuilder builder = ClusterBuilder.in(temp.resolve(name)).nodes(1).redisPort();
    Stream.of(groups).forEach(group -> builder.group(group, "n1"));
    return builder;
  }

  private static CommandRun flotilla(ClusterBuilder cluster, String... words) {
    CommandRun run = new CommandRun();
    String[] all =
        Stream.concat(Stream.of(words), Stream.of("-c", cluster.file().toString()))
            .toArray(String[]::new);
    assertThat(run.run(all)).as(run::err).isZero();
    return run;
  }

  /** Waits until the Redis port serves, and returns it. */
  private static int port(InJvmCluster cluster) throws IOException, InterruptedException {
    int port = cluster.awaitReady().config().balancer().redis().listen().port();
    try (RespSocket socket = NewForms.connect(port)) {
      await().atMost(RedisCluster.PATIENCE).until(() -> socket.call("DBSIZE").startsWith(":"));
    }
    return port;
  }

  @Test
  void theyAreMovedBackedUpRestoredAndExported() throws Exception {
    String backups = temp.resolve("backups").toString();
    Map<String, String> expected;
    ClusterBuilder first = describe("first", "g1");
    try (InJvmCluster cluster = first.inThisJvm()) {
      int port = port(cluster);
      NewForms.write(port);
      expected = NewForms.read(port);
      assertThat(expected.get("GET string").endsWith(LARGEST)).isTrue();

      flotilla(first, "groups", "add", "g2", "--nodes", "n1");
      flotilla(first, "groups", "remove", "g1");
      NewForms.assertSame(port, expected);
      NewForms.assertMessagesArrive(port);

      flotilla(first, "backup", "create", backups);
      for (String format : List.of("jsonl", "rdb")) {
        Files.write(temp.resolve(format), flotilla(first, "export", "--format", format).outBytes());
      }
    }

    ClusterBuilder restored = describe("restored", "g1", "g2", "g3").withoutBootstrap();
    try (InJvmCluster cluster = restored.inThisJvm()) {
      flotilla(restored, "restore", backups, "--open");
      int port = port(cluster);
      NewForms.assertSame(port, expected);
      NewForms.assertMessagesArrive(port);
      assertThat(flotilla(restored, "limits").out()).contains("may have 4MiB");
    }

    for (String format : List.of("jsonl", "rdb")) {
      ClusterBuilder imported = describe("from-" + format, "g1", "g2");
      try (InJvmCluster cluster = imported.inThisJvm()) {
        int port = port(cluster);
        flotilla(imported, "import", temp.resolve(format).toString());
        NewForms.assertSame(port, expected);
      }
    }
  }

  @Test
  void aRestoredClusterKeepsItsLimitUntilItIsRaised() throws Exception {
    String backups = temp.resolve("backups").toString();
    ClusterBuilder small = describe("small", "g1").with("limits: {value-bytes: 1MiB}");
    try (InJvmCluster _ = small.inThisJvm().awaitReady()) {
      flotilla(small, "backup", "create", backups);
      assertThat(flotilla(small, "limits", "raise").err()).contains("takes only 1MiB");
    }

    ClusterBuilder restored = describe("restored", "g1", "g2").withoutBootstrap();
    try (InJvmCluster cluster = restored.inThisJvm()) {
      flotilla(restored, "restore", backups, "--open");
      try (RespSocket socket = NewForms.connect(port(cluster));
          FlotillaClient direct = FlotillaClient.connect(cluster.config().grpcAddresses().get(1))) {
        await()
            .atMost(RedisCluster.PATIENCE)
            .until(() -> socket.call("CONFIG GET proto-max-bulk-len").endsWith(" 1048576"));
        assertThat(flotilla(restored, "limits").out()).contains("may have 1MiB");
        assertThat(call(socket, "HSET", "hash", "f", LARGEST)).contains("limit of 1048576 bytes");
        byte[] value = new byte[ValueLimits.MAX_BYTES];
        assertThatThrownBy(() -> direct.execute(Request.put("direct", value)))
            .hasMessage(ValueLimits.TOO_LONG.getMessage());

        assertThat(flotilla(restored, "limits", "raise").outLines())
            .containsExactly("A value may have 4MiB.");

        succeed(socket, "HSET", "hash", "f", LARGEST);
        direct.execute(Request.txn(Request.put("direct", value), Request.put("beside", "it")));
        // The keys are spread over all groups, including one created after the limit was raised.
        flotilla(restored, "groups", "add", "g3", "--nodes", "n1");
        for (int i = 0; i < 12; i++) {
          succeed(socket, "SET", "key" + i, LARGEST);
        }
      }
    }
  }
}
