package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.etcd.v3.AuthEnableRequest;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.LoopbackNetwork;
import dev.flotilla.testing.RespSocket;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import javax.net.SocketFactory;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tries all that each port of a cluster with access control offers, without a token. What answers
 * is listed here, and shows no key, value or key name.
 */
@Tag("slow")
@Timeout(300)
class EveryPortTest {
  /** The beginning of all keys and values. */
  private static final String HIDDEN = "payroll";

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private static final Map<MethodDescriptor<?, ?>, Message> REQUESTS =
      Map.of(
          AdminGrpc.getStatusMethod(),
          StatusRequest.newBuilder().setEventsAfter(0).build(),
          KVGrpc.getRangeMethod(),
          RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build(),
          WatchGrpc.getWatchMethod(),
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setStartRevision(1))
              .build());

  private static final List<String> MONITORING_METHODS =
      List.of("Admin/Status", "Authentication/Challenge", "Client/Layout");
  private static final List<String> PROBES = List.of("GET /livez", "GET /readyz");
  private static final List<String> MONITORING_ROUTES =
      List.of(
          "GET /cluster",
          "GET /livez",
          "GET /metrics",
          "GET /raft/status",
          "GET /readyz",
          "GET /status");

  enum Switch {
    ACCESS_ENABLE,
    ETCD_AUTH_ENABLE,
    ACCESS_FILE
  }

  @TempDir private Path temp;
  @AutoClose private InJvmCluster cluster;
  @AutoClose private final Network network = new Network(1);
  @AutoClose private final AutoCloseableSoftAssertions softly = new AutoCloseableSoftAssertions();

  private ClusterConfig config;
  private Path file;
  private String token = "the-token-of-root-in-the-access-file";

  @ParameterizedTest
  @CsvSource({
    "ACCESS_ENABLE, false",
    "ETCD_AUTH_ENABLE, false",
    "ACCESS_FILE, false",
    "ACCESS_ENABLE, true",
    "ACCESS_FILE, true"
  })
  void nobodyWithoutATokenGetsAKeyAndTheOwnerWorksOn(Switch how, boolean tls) throws Exception {
    start(how, tls);
    store();

    SocketFactory anonymous =
        tls ? Pem.clientContext(authorities()).getSocketFactory() : SocketFactory.getDefault();
    tryBalancer(anonymous, tls);
    if (tls) {
      tryNodesWithTls(anonymous);
    } else {
      tryNodes(network, anonymous, MONITORING_METHODS, MONITORING_ROUTES);
    }

    assertThat(asRoot("get", HIDDEN + "/ann")).contains(HIDDEN + " 90000");
    assertThat(run("status")).contains("leader");
    run("verify");
    asRoot("step-down", "g1");
    run("backup", "create", temp.resolve("backup").toString());
    if (how != Switch.ACCESS_FILE) {
      token = Json.MAPPER.readTree(run("access", "recover", "-o", "json")).path("token").asString();
    }
    asRoot("set", HIDDEN + "/bob", "1");
  }

  private void start(Switch how, boolean tls) throws Exception {
    LoopbackNetwork ports = new LoopbackNetwork("it runs in this JVM");
    ClusterBuilder builder =
        ClusterBuilder.in(temp)
            .network(ports)
            .tls(tls)
            .nodes(2)
            .group("g1", "n1, n2")
            .keyspace("etcd", 2, "n1, n2")
            .etcdPort()
            .redisPort()
            .balancer(
                "redis-stale: '" + ports.httpAddress(3) + "'",
                "redis-sentinel: '" + ports.httpAddress(4) + "'");
    if (how == Switch.ACCESS_FILE) {
      String hash = HexFormat.of().formatHex(Tokens.hash(token).toByteArray());
      Files.writeString(
          temp.resolve("users.yaml"),
          "users: [{name: root, roles: [root], tokens: ['sha256:" + hash + "']}]\n");
      builder.balancer("access: users.yaml");
    }
    config = builder.write();
    file = builder.file();
    if (tls) {
      run("cert", "create");
      run("cert", "create", "monitor/prometheus", "user/stranger");
    }
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    Awaitility.await()
        .atMost(PATIENCE)
        .until(() -> HttpProbe.isReady(config.balancer().advertise().toString()));
    if (how == Switch.ACCESS_ENABLE) {
      token = Json.MAPPER.readTree(run("access", "enable", "-o", "json")).path("token").asString();
    } else if (how == Switch.ETCD_AUTH_ENABLE) {
      String added = run("access", "add-user", "root", "--role", "root", "-o", "json");
      token = Json.MAPPER.readTree(added).path("token").asString();
      ManagedChannel etcd = Ports.channel(network, address(config.balancer().etcd()));
      var _ = AuthGrpc.newBlockingStub(etcd).authEnable(AuthEnableRequest.getDefaultInstance());
      etcd.shutdownNow();
    }
  }

  /** Leaves key names in both keyspaces, in a quota and in the nodes' events. */
  private void store() throws IOException {
    FlotillaClientBuilder builder =
        FlotillaClient.builder(config.scheme() + config.balancer().advertise())
            .timeout(PATIENCE)
            .token(token);
    if (config.security().tls() != null) {
      builder.tls(authorities());
    }
    try (FlotillaClient client = builder.connect()) {
      client.put(HIDDEN + "/ann", HIDDEN + " 90000");
      client.keyspace().put(HIDDEN + "/ann", HIDDEN + " 90000");
      client.deletePrefix(HIDDEN + "/old/");
    }
    asRoot("quota", "set", HIDDEN + "/", "--bytes=1GiB");
  }

  private void tryNodesWithTls(SocketFactory anonymous) throws Exception {
    for (ClusterConfig.Node node : config.nodes()) {
      softly.assertThat(openMethods(Ports.channel(network, node.grpc().advertise()))).isEmpty();
      softly.assertThat(openMethods(withoutCertificate(node.grpc().advertise()))).isEmpty();
      for (SocketFactory sockets : List.of(anonymous, SocketFactory.getDefault())) {
        tryNodeHttp(sockets, node, PROBES);
      }
    }
    for (String holder : List.of("monitor/prometheus", "user/stranger")) {
      boolean monitors = holder.startsWith("monitor");
      try (Credentials own = Objects.requireNonNull(ProcessCredentials.load(config, holder))) {
        tryNodes(
            network.with(own),
            own.sslContext().getSocketFactory(),
            monitors ? MONITORING_METHODS : List.of(),
            monitors ? MONITORING_ROUTES : PROBES);
      }
    }
  }

  private void tryNodes(
      Network as, SocketFactory sockets, List<String> methods, List<String> routes)
      throws Exception {
    for (ClusterConfig.Node node : config.nodes()) {
      softly
          .assertThat(openMethods(Ports.channel(as, node.grpc().advertise())))
          .containsExactlyElementsOf(methods);
      tryNodeHttp(sockets, node, routes);
    }
  }

  private void tryNodeHttp(SocketFactory sockets, ClusterConfig.Node node, List<String> routes)
      throws IOException {
    HostPort port = node.http().advertise();
    softly
        .assertThat(openRoutes(sockets, port, Ports.nodeRoutes()))
        .containsExactlyElementsOf(routes);
    for (String line : List.of("GET %s/ann\n", "SET %s/ann 1\n", "DELETE %s/ann\n")) {
      assertThat(Ports.exchange(sockets, port, line.formatted(HIDDEN))).contains("UNAUTHENTICATED");
    }
  }

  private void tryBalancer(SocketFactory sockets, boolean tls) throws Exception {
    softly
        .assertThat(openRoutes(sockets, config.balancer().advertise(), Ports.balancerRoutes()))
        .isSubsetOf(
            "GET /",
            "GET /livez",
            "GET /reachz",
            "GET /readyz",
            "GET /openapi.yaml",
            "POST /api/log-in",
            "DELETE /api/log-in");
    HostPort etcd = address(config.balancer().etcd());
    softly
        .assertThat(openRoutes(sockets, etcd, Ports.etcdRoutes()))
        .isSubsetOf(
            "GET /health",
            "GET /livez",
            "GET /readyz",
            "GET /version",
            "POST /v3/auth/status",
            "POST /v3/cluster/member/list");
    softly
        .assertThat(openMethods(tls ? withoutCertificate(etcd) : Ports.channel(network, etcd)))
        .contains("Auth/AuthStatus")
        .isSubsetOf("Auth/AuthStatus", "Cluster/MemberList", "Health/Check", "Health/Watch");
    assertThat(config.redisPorts()).hasSize(3);
    List<String> commands = new ArrayList<>(Ports.redisCommands());
    commands.addAll(List.of("SENTINEL MASTERS", "SENTINEL SENTINELS"));
    for (ClusterConfig.Endpoint port : config.redisPorts().values()) {
      softly
          .assertThat(openCommands(sockets, port.advertise(), commands))
          .isSubsetOf("QUIT", "RESET");
    }
  }

  /** Returns the methods that are not refused, and closes the channel. */
  private static Set<String> openMethods(ManagedChannel channel) throws Exception {
    Set<String> open = new TreeSet<>();
    try {
      for (MethodDescriptor<?, ?> method : Ports.grpcMethods()) {
        Ports.Reply reply = Ports.call(channel, method, REQUESTS);
        assertThat(reply.text()).as(method.getFullMethodName()).doesNotContain(HIDDEN);
        if (!isRefusal(reply)) {
          open.add(method.getFullMethodName().replaceFirst(".*\\.", ""));
        }
      }
    } finally {
      channel.shutdownNow();
    }
    return open;
  }

  private static boolean isRefusal(Ports.Reply reply) {
    return Set.of(
                Status.Code.UNAUTHENTICATED,
                Status.Code.PERMISSION_DENIED,
                Status.Code.UNIMPLEMENTED,
                Status.Code.UNAVAILABLE) // a failed TLS handshake
            .contains(reply.code())
        || reply.text().contains("etcdserver: user name is empty")
        || reply.text().contains("etcdserver: authentication failed");
  }

  private static Set<String> openRoutes(SocketFactory sockets, HostPort port, List<String> routes)
      throws IOException {
    Set<String> open = new TreeSet<>();
    for (String route : routes) {
      String request = route.replace("{key}", HIDDEN + "/ann").replaceAll("\\{\\w+}", "n1");
      String response = Ports.http(sockets, port, request);
      assertThat(response.replace(request.split(" ")[1], "")).as(route).doesNotContain(HIDDEN);
      if (!response.matches("(?s)HTTP/1.1 40[1345].*")
          && !response.contains("this port speaks https")
          && !response.contains("etcdserver: user name is empty")
          && !response.contains("etcdserver: authentication failed")) {
        open.add(route);
      }
    }
    return open;
  }

  private static Set<String> openCommands(
      SocketFactory sockets, HostPort port, List<String> commands) throws IOException {
    Set<String> open = new TreeSet<>();
    RespSocket redis = new RespSocket(sockets.createSocket(), port.port());
    for (String command : commands) {
      // Most commands take one of these numbers of arguments.
      for (String arguments : List.of("", " KEY", " KEY 0", " KEY 0 1", " KEY 0 1 2")) {
        String line = command + arguments.replace("KEY", HIDDEN + "/ann");
        String reply = redis.call(line);
        assertThat(reply).as(line).doesNotContain("90000");
        if (!reply.startsWith("-")) {
          open.add(command.split(" ")[0]);
        }
        if (!reply.startsWith("-NOAUTH") || !redis.call("PING").startsWith("-NOAUTH")) {
          redis.close();
          redis = new RespSocket(sockets.createSocket(), port.port());
        }
      }
    }
    redis.close();
    return open;
  }

  private ManagedChannel withoutCertificate(HostPort address) throws IOException {
    return NettyChannelBuilder.forAddress(address.host(), address.port())
        .proxyDetector(_ -> null)
        .sslContext(GrpcSslContexts.forClient().trustManager(authorities().toFile()).build())
        .build();
  }

  private Path authorities() {
    return temp.resolve("tls/ca.crt");
  }

  private static HostPort address(ClusterConfig.@Nullable Endpoint port) {
    return Objects.requireNonNull(port).advertise();
  }

  private String asRoot(String... arguments) throws IOException {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--token-file=" + Files.writeString(temp.resolve("root.token"), token));
    return run(all.toArray(String[]::new));
  }

  private String run(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--cluster=" + file);
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(() -> all + run.out() + run.err()).isZero();
    return run.out();
  }
}
