package dev.flotilla.system.security;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.LoopbackNetwork;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.net.SocketFactory;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the secret of a cluster without TLS whose servers each have a data directory of their own,
 * as on separate machines. The balancer shares that of n1.
 */
@Tag("slow")
@Timeout(300)
class SecretAcrossMachinesTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  private static final Map<MethodDescriptor<?, ?>, Message> ACCEPTED_IF_OPEN =
      Map.of(
          ClientGrpc.getExchangeMethod(),
          RequestBatch.newBuilder()
              .setClusterId("test")
              .setLevel(Levels.NEWEST)
              .setPing(true)
              .build(),
          PeerGrpc.getMessagesMethod(),
          Empty.getDefaultInstance());

  @TempDir private Path temp;

  private final LoopbackNetwork ports = new LoopbackNetwork("it runs in this JVM");
  private final Map<String, AutoCloseable> running = new TreeMap<>();
  private ClusterConfig config;
  private NodeResources shared;

  @BeforeEach
  void start() throws Exception {
    config = describe(true);
    shared = NodeResources.create(config, config.nodes());
    startNodes();
    startBalancer("balancer", 1);
    awaitReady();
    describe(false);
    succeed(1, "set", "salary", "90000");
  }

  @AfterEach
  void stop() throws Exception {
    stopAll();
    shared.close();
  }

  /** Gives every machine the cluster file. */
  private ClusterConfig describe(boolean isNew) throws IOException {
    for (int machine = 1; machine <= 4; machine++) {
      ClusterBuilder builder =
          ClusterBuilder.in(machine(machine)).network(ports).group("g1", "n1, n2, n3");
      (isNew ? builder : builder.withoutBootstrap()).write();
    }
    return configOf(1);
  }

  private Path machine(int number) {
    return temp.resolve("machine" + number);
  }

  private ClusterConfig configOf(int machine, String... settings) {
    return ClusterYaml.read(
        machine(machine).resolve("cluster.yaml"), Overrides.of(List.of(settings), Map.of()));
  }

  private void startNodes() throws IOException {
    for (int id : NODES) {
      startNode(id);
    }
  }

  private void startNode(int id) throws IOException {
    ClusterConfig own = configOf(id);
    NodeInstance node =
        new NodeInstance(
            own,
            own.node(id),
            shared,
            false,
            (_, reason, cause) -> {
              throw new AssertionError(reason, cause);
            });
    running.put("n" + id, () -> node.shutdown(1_000));
  }

  private void startBalancer(String name, int machine, String... settings) throws IOException {
    running.put(
        name,
        BalancerInstance.start(
            configOf(machine, settings), BalancerInstance.DashboardOptions.NONE, null));
  }

  private void stop(String name) throws Exception {
    running.remove(name).close();
  }

  private void stopAll() throws Exception {
    for (String name : List.copyOf(running.keySet())) {
      stop(name);
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(PATIENCE).pollInSameThread();
  }

  private boolean isReady() {
    return HttpProbe.isReady(config.balancer().advertise().toString());
  }

  private void awaitReady() {
    await().until(this::isReady);
    await().until(() -> NODES.stream().allMatch(id -> HttpProbe.isReady(ports.httpAddress(id))));
  }

  private Path secret(int machine) {
    return machine(machine).resolve(ClusterSecret.FILE_NAME);
  }

  private void copySecretTo(int... machines) throws IOException {
    for (int machine : machines) {
      Files.copy(secret(1), secret(machine), REPLACE_EXISTING);
    }
  }

  private CommandRun run(int machine, boolean succeeds, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--cluster=" + machine(machine).resolve("cluster.yaml"));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new)) == 0)
        .as(() -> all + run.out() + run.err())
        .isEqualTo(succeeds);
    return run;
  }

  private String succeed(int machine, String... arguments) {
    return run(machine, true, arguments).out();
  }

  private String fail(int machine, String... arguments) {
    return run(machine, false, arguments).err();
  }

  /** Gives all machines the secret, enables access control, and returns root's token. */
  private String enable() throws IOException {
    ClusterSecret.follow(secret(1)).createIfAbsent();
    copySecretTo(2, 3);
    return Json.MAPPER
        .readTree(succeed(1, "access", "enable", "-o", "json"))
        .path("token")
        .asString();
  }

  private FlotillaClientBuilder direct() {
    return FlotillaClient.builder(ports.grpcAddress(2)).timeout(PATIENCE).connectTimeout(PATIENCE);
  }

  private String line(int node) throws IOException {
    return Ports.exchange(
        SocketFactory.getDefault(), config.node(node).http().advertise(), "GET salary\n");
  }

  private Status.Code call(int node, MethodDescriptor<?, ?> method) {
    try (Network network = new Network(1)) {
      ManagedChannel channel = Ports.channel(network, config.node(node).grpc().advertise());
      Status.Code code = Ports.call(channel, method, ACCEPTED_IF_OPEN).code();
      channel.shutdownNow();
      return code;
    }
  }

  private void assertClosedToClients(int node) throws IOException {
    assertThat(line(node)).contains("UNAUTHENTICATED");
    assertThat(call(node, ClientGrpc.getExchangeMethod())).isNotEqualTo(Status.Code.OK);
  }

  private void assertClosed(int node) throws IOException {
    assertClosedToClients(node);
    assertThat(call(node, PeerGrpc.getMessagesMethod())).isNotEqualTo(Status.Code.OK);
  }

  private void assertOpen(int node) throws IOException {
    assertThat(line(node)).doesNotContain("UNAUTHENTICATED");
    assertThat(call(node, ClientGrpc.getExchangeMethod())).isEqualTo(Status.Code.OK);
    assertThat(call(node, PeerGrpc.getMessagesMethod())).isEqualTo(Status.Code.OK);
  }

  @Test
  void accessIsEnabledOnlyWhenEveryServerHasTheSecret() throws Exception {
    assertThat(List.of(secret(1), secret(2), secret(3))).noneMatch(Files::exists);
    startBalancer("other", 4, "balancer.name=other", "balancer.http=" + ports.httpAddress(4));
    await().until(() -> HttpProbe.isReady(ports.httpAddress(4)));

    assertThat(fail(1, "access", "enable"))
        .contains("Copy " + secret(1), "n2, n3, the balancer other")
        .doesNotContain(Files.readString(secret(1)).strip());
    copySecretTo(2, 4);
    Files.writeString(secret(3), "another secret of sufficient length");
    assertThat(fail(1, "access", "enable")).contains("data directory of n3,");

    // The refused attempts leave a cluster that starts again and serves everybody.
    stopAll();
    startNodes();
    startBalancer("balancer", 1);
    awaitReady();
    await().untilAsserted(() -> assertOpen(1));
    copySecretTo(3);
    stop("n3");
    assertThat(fail(1, "access", "enable")).contains("no answer from n3");
    startNode(3);
    awaitReady();
    succeed(1, "access", "enable");
    for (int node : NODES) {
      assertClosed(node);
    }
  }

  @Test
  void aDirectClientNeedsTheSecretOrATokenUntilAccessIsDisabled() throws Exception {
    try (FlotillaClient early = direct().connect()) {
      assertThat(early.get("salary")).isPresent();
      String token = enable();
      assertRefused(() -> early.get("salary"));
      assertRefused(() -> early.put("salary", "1"));
      assertRefused(() -> direct().connect());
      Path wrong = Files.writeString(temp.resolve("wrong"), "another secret of sufficient length");
      try (FlotillaClient client = direct().secretFile(wrong).connect()) {
        assertRefused(() -> client.get("salary"));
      }
      try (FlotillaClient client = direct().secretFile(secret(3)).connect()) {
        assertThat(client.get("salary")).isPresent();
      }

      String login = "--token-file=" + Files.writeString(temp.resolve("token"), token);
      succeed(1, "access", "grant", "shop", "--write", "shop/", login);
      String ann = succeed(1, "access", "add-user", "ann", "--role=shop", "-o", "json", login);
      try (FlotillaClient client =
          direct().token(Json.MAPPER.readTree(ann).path("token").asString()).connect()) {
        client.put("shop/1", "x");
        assertThatThrownBy(() -> client.get("salary")).isInstanceOf(NotAppliedException.class);
      }

      assertThat(fail(4, "access", "recover")).contains("needs the cluster's secret");
      assertThat(fail(4, "backup", "create", temp.resolve("backup").toString()))
          .contains("cluster's secret");
      assertThat(secret(4)).doesNotExist();
      succeed(2, "access", "recover");
      for (String bearer : List.of("wrong", Files.readString(secret(1)).strip())) {
        String response =
            Ports.http(
                SocketFactory.getDefault(),
                config.node(1).http().advertise(),
                "POST /step-down",
                "Authorization: Bearer " + bearer);
        assertThat(response.startsWith("HTTP/1.1 403")).isEqualTo(bearer.equals("wrong"));
      }

      succeed(1, "access", "disable", login);
      for (int node : NODES) {
        assertOpen(node);
      }
      await().ignoreExceptions().until(() -> early.get("salary").isPresent());
    }
  }

  private static void assertRefused(Runnable request) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> assertThat(e.reason()).isEqualTo(Outcome.Reason.INVALID))
        .hasMessageContaining("Log in with a token, or use the file cluster.secret");
  }

  @Test
  void aNodeThatCannotReachMetaStaysClosed() throws Exception {
    Path layout = machine(3).resolve("n3/LAYOUT");
    await().until(() -> Files.exists(layout));
    byte[] outdated = Files.readAllBytes(layout);
    String token = enable();
    stopAll();

    startNode(3);
    assertClosed(3);
    stop("n3");

    Files.delete(layout);
    startNode(3);
    assertClosed(3);
    stop("n3");

    Files.write(layout, outdated);
    startNode(3);
    assertClosedToClients(3);
    stop("n3");

    // A replaced machine has neither data nor the secret.
    FileTree.delete(machine(3).resolve("n3"));
    Files.delete(secret(3));
    startNodes();
    startBalancer("balancer", 1);
    await().untilAsserted(() -> assertClosed(3));
    assertThat(HttpProbe.isReady(ports.httpAddress(3))).isFalse();
    copySecretTo(3);
    awaitReady();
    assertClosed(3);
    try (FlotillaClient client = direct().token(token).connect()) {
      assertThat(client.get("salary")).isPresent();
    }
  }

  @Test
  void anAccessFileThatOnlyTheBalancerKnowsClosesTheNodes() throws Exception {
    String hash = HexFormat.of().formatHex(Tokens.hash("the-token").toByteArray());
    Path users =
        Files.writeString(
            temp.resolve("users.yaml"),
            "users: [{name: root, roles: [root], tokens: ['sha256:" + hash + "']}]\n");
    stop("balancer");
    startBalancer("balancer", 1, "balancer.access=" + users);

    await()
        .until(() -> {
          CommandRun status = new CommandRun();
          status.run("status", "--cluster=" + machine(1).resolve("cluster.yaml"));
          return status.out().contains("Copy " + secret(1));
        });
    assertThat(isReady()).isFalse();
    copySecretTo(2, 3);
    awaitReady();

    for (int node : NODES) {
      assertClosed(node);
    }
    try (FlotillaClient client = direct().token("the-token").connect()) {
      assertThat(client.get("salary")).isPresent();
    }

    // While a node is down, the first balancer could not close the nodes again.
    stop("n3");
    String open = ports.httpAddress(4);
    startBalancer("open", 2, "balancer.name=open", "balancer.http=" + open);
    await().until(() -> HttpProbe.isReady(open));
    assertThat(new CommandRun().run("access", "disable", "--cluster=http://" + open)).isZero();
    assertClosed(1);
  }

  @Test
  void aRestoredClusterIsClosedBeforeAnyBalancerRuns() throws Exception {
    enable();
    String backup = temp.resolve("backup").toString();
    succeed(1, "backup", "create", backup);
    stopAll();
    for (int node : NODES) {
      FileTree.delete(machine(node).resolve("n" + node));
      Files.delete(secret(node));
    }
    startNodes();

    assertThat(fail(1, "restore", backup)).contains("Nothing was changed", "n2, n3");
    copySecretTo(2, 3);
    succeed(1, "restore", backup);

    for (int node : NODES) {
      assertClosed(node);
    }
    try (FlotillaClient client = direct().secretFile(secret(1)).connect()) {
      assertThat(client.get("salary")).isPresent();
    }
  }
}
