package dev.flotilla.system.txn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Exports accounts while money moves between groups. Each export is held at its first output, when
 * most of its pages are unread, until a fault has happened and further transfers have committed.
 */
@Timeout(240)
final class ExportIT {
  private static final int ACCOUNTS = 24_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path temp;

  private static final AtomicBoolean DONE = new AtomicBoolean();
  private static final AtomicLong TRANSFERS = new AtomicLong();
  private static ProcessCluster cluster;
  private static FlotillaClient client;
  private static Thread teller;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        ClusterBuilder.in(temp)
            .nodes(3)
            .group("g1", "n1, n2, n3")
            .group("g2", "n1, n2, n3")
            .processes();
    cluster.startAndAwait(cluster::awaitHealthy);
    client =
        FlotillaClient.builder("http://" + cluster.balancerAddress())
            .timeout(Duration.ofSeconds(60))
            .connect();
    for (int from = 0; from < ACCOUNTS; from += 2_000) {
      client
          .executeAll(
              IntStream.range(from, from + 2_000)
                  .mapToObj(i -> Request.put("bank/" + i, "100"))
                  .toList())
          .forEach(Outcome::orElseThrow);
    }
    teller = Thread.ofPlatform().daemon().start(ExportIT::transfer);
  }

  private static void transfer() {
    Random random = new Random(1);
    while (!DONE.get()) {
      int amount = random.nextInt(1, 1_000);
      Request<?> transfer =
          Request.txn(
              Request.add("bank/" + random.nextInt(ACCOUNTS), -amount),
              Request.add("bank/" + random.nextInt(ACCOUNTS), amount));
      if (client.submit(transfer).join() instanceof Outcome.Applied) {
        TRANSFERS.incrementAndGet();
      }
    }
  }

  @AfterAll
  static void stop() throws InterruptedException {
    DONE.set(true);
    if (teller != null) {
      client.close();
      teller.join();
    }
    cluster.close();
  }

  private static void assertExactExport(Runnable fault, String... options) {
    ByteArrayOutputStream out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            if (size() == 0) {
              fault.run();
              long before = TRANSFERS.get();
              Awaitility.await()
                  .atMost(Duration.ofMinutes(1))
                  .until(() -> TRANSFERS.get() > before + 30);
            }
            super.write(bytes, offset, length);
          }
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    List<String> words =
        new ArrayList<>(List.of("export", "bank/", "--cluster", "" + cluster.file()));
    words.addAll(List.of(options));
    int exitCode =
        CommandTree.of(new Terminal(new PrintStream(out), new PrintStream(err), false, false))
            .execute(words.toArray(String[]::new));

    assertThat(exitCode).as(() -> err.toString(UTF_8)).isEqualTo(ExitCode.DONE);
    var lines = out.toString(UTF_8).lines().map(JsonMapper.shared()::readTree).toList();
    assertThat(lines.stream().map(line -> line.path("key").asString()).toList()).isSorted();
    assertThat(lines.size()).isEqualTo(ACCOUNTS);
    assertThat(
            lines.stream().mapToLong(line -> Long.parseLong(line.path("value").asString())).sum())
        .isEqualTo(100L * ACCOUNTS);
  }

  private static ServerProcess leader() {
    cluster.awaitHealthy();
    return cluster.node(cluster.leader("g1", cluster.ids()).orElseThrow());
  }

  /** Returns the option with which the command's requests go through the balancer. */
  private static String throughBalancer() throws IOException {
    return "--token-file=" + Files.writeString(temp.resolve("token"), "unchecked");
  }

  @Test
  void moreExportsThanAGroupHasPinsFollowEachOther() {
    for (int i = 0; i < 10; i++) {
      assertExactExport(() -> {});
    }
  }

  @Test
  void slotsMoveBeforeAndDuringAnExport() throws IOException {
    cluster.run("groups", "weight", "g1", "2", "--no-wait");
    assertExactExport(() -> cluster.run("groups", "weight", "g1", "2"));
    assertExactExport(() -> cluster.run("groups", "weight", "g1", "1"), throughBalancer());
  }

  @Test
  void anExportGoesOnAfterAFailover() throws IOException {
    ServerProcess leader = leader();
    assertExactExport(leader::kill, throughBalancer());
    leader.start();
  }

  /** Two of the nodes restart, so that the one replica with the pin need not be the leader. */
  @Test
  void anExportGoesOnAtTheOnlyReplicaThatStillHasItsPin() {
    int first = ProcessCluster.id(leader().name());
    assertExactExport(() -> {
      for (int id : List.of(first, first % 3 + 1)) {
        cluster.node(id).stop();
        cluster.node(id).start();
        cluster.awaitHealthy();
      }
    });
  }
}
