package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.CachedStore;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedLock;
import dev.flotilla.client.Store;
import dev.flotilla.client.Transaction;
import dev.flotilla.client.Worker;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One transaction joins a lock, a bound, a value and a job, over TLS. */
@Tag("slow")
@Timeout(180)
final class SecureJobsTest {
  private static final String TOKEN = "the-token-of-root-in-the-access-file";

  @Test
  void withATokenAndWithACertificate(@TempDir Path temp) throws Exception {
    String hash = HexFormat.of().formatHex(Tokens.hash(TOKEN).toByteArray());
    Files.writeString(
        temp.resolve("users.yaml"),
        "users: [{name: root, roles: [root], tokens: ['sha256:" + hash + "']}]\n");
    ClusterBuilder builder =
        ClusterBuilder.in(temp)
            .tls(true)
            .nodes(1)
            .group("g1", "n1")
            .group("g2", "n1")
            .balancer("access: users.yaml");
    ClusterConfig config = builder.write();
    CommandRun run = new CommandRun();
    assertThat(
            run.run(
                "cert",
                "create",
                "--cluster",
                builder.file().toString(),
                "n1",
                "balancer",
                "admin",
                "client/shop"))
        .as(run::err)
        .isZero();
    var files = config.security().tls().files("client-shop");

    try (InJvmCluster _ = ClusterBuilder.inThisJvm(config).awaitReady();
        FlotillaClient withToken =
            GuardedCluster.patient("https://" + config.balancer().advertise())
                .tls(files.authorities())
                .token(TOKEN)
                .connect();
        FlotillaClient direct =
            GuardedCluster.patient(config.node(1).grpc().advertise().toString())
                .tls(files.authorities(), files.certificate(), files.key())
                .connect()) {
      sellAndShip(withToken, "1");
      sellAndShip(direct, "2");
    }
  }

  private static void sellAndShip(FlotillaClient client, String id) {
    Store<String> orders = client.store("order/", Codec.text());
    Store<String> labels = client.store("label/", Codec.text());
    JobQueue<String> shipping = client.queue("shipping", Codec.text());
    client.put("stock/{sku7}", "1");
    try (CachedStore<String> cached = labels.cached(10, Duration.ofHours(1));
        Worker _ =
            shipping.work(2, job -> job.complete(tx -> labels.put(tx, job.value(), job.id())));
        ShardedLock lock = client.shardedLock("lock/{sku7}")) {
      assertThat(cached.get(id)).isEmpty();
      Function<Transaction, Boolean> sell =
          tx -> {
            tx.require(lock);
            if (orders.get(tx, id).isPresent()) {
              return false;
            }
            tx.write(Request.add("stock/{sku7}", -1).between(0, Long.MAX_VALUE));
            orders.put(tx, id, "tea");
            shipping.enqueue(tx, id);
            return true;
          };

      assertThat(client.transact(sell)).isTrue();
      assertThat(client.transact(sell)).isFalse();
      await().atMost(GuardedCluster.TIMEOUT).until(() -> cached.get(id).isPresent());
    }
    assertThat(client.counter("stock/{sku7}").get()).isZero();
    assertThat(client.scan("jobs/")).isEmpty();
  }
}
