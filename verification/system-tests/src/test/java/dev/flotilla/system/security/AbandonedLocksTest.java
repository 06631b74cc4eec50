package dev.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.certs.RootToken;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with TLS and access control resolve transactions that their coordinator has abandoned. */
@Tag("slow")
final class AbandonedLocksTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int ANCHORS = 1;
  private static final int LOCKED = 2;

  @TempDir private Path folder;
  private Path file;
  private Layout layout;
  private InJvmCluster cluster;
  private Credentials admin;
  private Network network;
  private MetaConnection connection;
  private int keys;
  private long ballots;

  @BeforeEach
  void start() throws Exception {
    ClusterBuilder builder =
        ClusterBuilder.in(folder).nodes(2).group("g1", "n1").group("g2", "n2").tls(true);
    ClusterConfig config = builder.write();
    file = builder.file();
    layout = FileLayout.of(config);
    Files.createDirectories(config.logDirectory());
    new CertificateDirectory(folder.resolve("tls"))
        .createMissing(
            config, CertificateNames.all(config), List.of(), Duration.ofDays(365), Instant.now());
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    assertThat(RootToken.createIfMissing(config)).isEmpty();
    admin = ProcessCredentials.load(config, ProcessCredentials.ADMIN);
    network = new Network(1).with(admin);
    connection = new MetaConnection(layout, network);
  }

  @AfterEach
  void stop() {
    connection.close();
    network.close();
    admin.close();
    cluster.close();
  }

  private static int slotOf(String key) {
    return Slots.of(key.getBytes(UTF_8));
  }

  private String keyIn(int group) {
    return IntStream.generate(() -> ++keys)
        .mapToObj(number -> "k" + number)
        .filter(key -> layout.slots().groupOf(slotOf(key)) == group)
        .findFirst()
        .orElseThrow();
  }

  private static Part.Builder put(String key) {
    Part.Builder part = Part.newBuilder();
    part.addOpsBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8("written"));
    return part;
  }

  private CommandResult send(int group, Command.Builder step) throws IOException {
    GroupCalls calls = new RouterGroupCalls(connection.router());
    return CommandResult.parseFrom(
        calls.command(group, step.build().toByteString(), PATIENCE.toNanos()).join());
  }

  /** Locks the key, and returns the Commit that would end the transaction. */
  private Command.Builder prepare(String key) throws IOException {
    String first = keyIn(ANCHORS);
    Attempt.Builder attempt =
        Attempt.newBuilder().setBallot(++ballots).setAnchorSlot(slotOf(first));
    Command.Builder prepare = Command.newBuilder();
    prepare.getPrepareBuilder().setAttempt(attempt).setPart(put(key)).setKeep(Keep.KEEP_OUTCOME);
    CommandResult prepared = send(LOCKED, prepare);
    assertThat(prepared.getLocksList()).hasSize(1);
    Command.Builder commit = Command.newBuilder().setClientIdLow(1).setSeq(ballots);
    commit
        .getCommitBuilder()
        .setAttempt(attempt)
        .setPart(put(first))
        .setKeep(Keep.KEEP_OUTCOME)
        .addAllLocks(prepared.getLocksList());
    return commit;
  }

  private String status(String output) {
    CommandRun run = new CommandRun();
    assertThat(run.run("status", "-o", output, "-c", file.toString())).as(run::err).isZero();
    return run.out();
  }

  private String metricsOf(int node) throws IOException, InterruptedException {
    URI page = URI.create("https://" + cluster.config().node(node).http().advertise() + "/metrics");
    try (HttpClient http = HttpClient.newBuilder().sslContext(admin.sslContext()).build()) {
      return http.send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString()).body();
    }
  }

  @Test
  void theStatusShowsTheLocksUntilTheNodesHaveEndedThem() throws Exception {
    URI address = URI.create("https://" + cluster.config().balancer().advertise());
    HttpApi balancer = new HttpApi(address, PATIENCE, admin.sslContext());
    // A lock may be released before it is observed, so each poll takes a new lock.
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          prepare(keyIn(LOCKED));
          assertThat(status("text")).contains("locked. The oldest lock is in g2, and ");
          for (var status :
              List.of(
                  Json.MAPPER.readTree(status("json")),
                  balancer.send("GET", "/api/status").document())) {
            assertThat(status.at("/locks/0/group").asString("")).isEqualTo("g2");
            assertThat(status.at("/locks/0/oldestLockMillis").asLong(0))
                .isBetween(1L, PATIENCE.toMillis());
          }
        });

    String dropped = keyIn(LOCKED);
    Command.Builder late = prepare(dropped);
    String applied =
        await()
            .atMost(PATIENCE)
            .until(
                () -> {
                  String key = keyIn(LOCKED);
                  return send(ANCHORS, prepare(key)).getStatus() == Status.STATUS_OK ? key : "";
                },
                key -> !key.isEmpty());
    await().atMost(PATIENCE).until(() -> status("json").contains("\"locks\":[]"));

    assertThat(send(ANCHORS, late).getStatus()).isEqualTo(Status.STATUS_FENCED);
    assertThat(balancer.send("GET", HttpApi.keyPath(dropped)).isAbsent()).isTrue();
    assertThat(balancer.send("GET", HttpApi.keyPath(applied)).body())
        .asString(UTF_8)
        .isEqualTo("written");
    assertThat(status("text")).doesNotContain("Transactions");
    assertThat(metricsOf(2))
        .containsPattern("flotilla_txn_resolver_aborts_total\\{node=\"n2\"} [1-9]")
        .contains("flotilla_txn_locks{group=\"g2\",node=\"n2\"} 0");
  }
}
