package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores the hashes that {@code formats/record-fields} has stored at level 7. */
@Tag("slow")
final class StoredFieldsTest {
  @TempDir private Path temp;

  @Test
  void deadlinesStayAndExpiredFieldsAreRemovedUnread() throws Exception {
    var _ = RecordedData.unpack("fields-0.6.0", temp);
    ClusterBuilder builder =
        ClusterBuilder.in(temp.resolve("restored"))
            .nodes(1)
            .group("g1", "n1")
            .group("g2", "n1")
            .keyspace("etcd", 1_001, "n1")
            .redisPort()
            .withoutBootstrap();
    try (InJvmCluster cluster = builder.inThisJvm()) {
      CommandRun run = new CommandRun();
      assertThat(run.run("restore", temp + "/target", "--open", "-c", builder.file().toString()))
          .as(run::err)
          .isZero();
      try (RespSocket redis =
          new RespSocket(
              new Socket(), cluster.awaitReady().config().balancer().redis().listen().port())) {
        // The values of the expired fields alone have 100,000 bytes.
        await()
            .atMost(Duration.ofSeconds(90))
            .until(() -> redis.call("MEMORY USAGE large"), bytes -> bytes.matches(":[1-4]\\d{4}"));
        assertThat(redis.call("HLEN large")).isEqualTo(":1000");
        assertThat(redis.call("HMGET large stays7 late7 soon7")).isEqualTo("*3 $1 7 $1 7 $-1");
        assertThat(redis.call("HPEXPIRETIME large FIELDS 2 stays7 late7"))
            .isEqualTo("*2 :-1 :4000000000007");
        assertThat(redis.call("HPEXPIRETIME all FIELDS 1 a")).isEqualTo("*1 :4000000000000");
        assertThat(redis.call("PEXPIRETIME all")).isEqualTo(":5000000000000");
      }
    }
  }
}
