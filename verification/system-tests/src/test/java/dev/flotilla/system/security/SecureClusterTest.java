package dev.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.LayoutRequest;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests authorization and live certificate rotation in a cluster with TLS. */
@Timeout(120)
@Tag("slow")
class SecureClusterTest {
  private static final Duration YEAR = Duration.ofDays(365);

  private static final int BASE = FreePorts.base();

  @TempDir private static Path temp;

  private static String section = "";
  private static ClusterConfig config;
  private static CertificateDirectory certificates;
  private static InJvmCluster cluster;
  private static Network network;
  private static Credentials operator;
  private static HttpClient http;
  private static HttpApi client;

  /**
   * Follows the three-machine setup of docs/operate/security.md on this machine: 10.0.0.3 becomes
   * 127.0.0.3, and the ports move to free ones.
   */
  @BeforeAll
  static void start() throws Exception {
    String page = Files.readString(Checkout.ROOT.resolve("docs/operate/security.md"));
    section =
        page.substring(page.indexOf("## Your own cluster file"), page.indexOf("## Kubernetes"));
    Matcher yaml = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL).matcher(section);
    assertThat(yaml.find()).isTrue();
    Path file = Files.writeString(temp.resolve("shop.yaml"), here(yaml.group(1)));
    follow("flotilla cert ");
    config = ClusterYaml.read(file, Overrides.of(List.of(), Map.of()));
    Files.createDirectories(config.logDirectory());
    certificates = new CertificateDirectory(temp.resolve("tls"));
    cluster = ClusterBuilder.inThisJvm(config);
    network = new Network(1);
    assertThat(follow("flotilla init ")).doesNotContain("already");
    cluster.awaitReady();
    operator = Credentials.load(files(certificates.path(), "admin"));
    http = HttpClient.newBuilder().sslContext(operator.sslContext()).build();
    client =
        new HttpApi(
            URI.create("https://" + config.balancer().advertise()),
            Duration.ofSeconds(20),
            operator.sslContext());
  }

  private static String here(String text) {
    return Pattern.compile("10\\.0\\.0\\.(\\d):(\\d+)")
        .matcher(text)
        .replaceAll(address ->
            "127.0.0."
                + address.group(1)
                + ":"
                + (Integer.parseInt(address.group(2)) + BASE - LocalLayout.BALANCER_PORT));
  }

  /** Runs the page's commands that have the given prefix, and returns their output. */
  private static String follow(String beginning) {
    List<String> commands = section.lines().filter(line -> line.startsWith(beginning)).toList();
    assertThat(commands).as(beginning).isNotEmpty();
    StringBuilder printed = new StringBuilder();
    for (String command : commands) {
      String text =
          here(command)
              .replace("shop.yaml", temp.resolve("shop.yaml").toString())
              .replace("tls/", temp.resolve("tls") + "/");
      if (!text.startsWith("flotilla ")) {
        return ClientProgram.run(text);
      }
      CommandRun run = new CommandRun();
      assertThat(run.run(text.substring("flotilla ".length()).split(" ")))
          .as("%s%n%s%s", text, run.out(), run.err())
          .isZero();
      printed.append(run.out());
    }
    return printed.toString();
  }

  @AfterAll
  static void stop() {
    http.close();
    operator.close();
    network.close();
    cluster.close();
  }

  private static CertificateFiles files(Path folder, String name) {
    return ClusterConfig.Tls.inDirectory(folder).files(name);
  }

  @Test
  void theCommandsOfThePageWork() {
    assertThat(follow("flotilla init ")).contains("is already initialised");
    assertThat(follow("flotilla status ")).contains("leader");
    follow("flotilla set ");
    assertThat(follow("flotilla get ")).isEqualTo("hello\n");
    assertThat(follow("curl ")).contains("hello");
    assertThat(follow("etcdctl ")).contains("OK");
  }

  /** Mirrors the systemd unit {@code flotilla-restart@} on a machine without the admin key. */
  @Test
  void aNodeTakesItsTurnToRestartWithItsOwnCertificate() {
    String file = temp.resolve("shop.yaml").toString();
    for (String step : List.of("begin", "cancel")) {
      CommandRun run = new CommandRun();
      assertThat(run.run("restart", step, "n2", "--as", "n2", "-c", file)).as(run::err).isZero();
      assertThat(run.out()).containsAnyOf("n2 may stop now", "is cancelled");
    }
  }

  private static Credentials holder(CertificateIdentity identity, Duration lifetime)
      throws IOException {
    String name = identity.role() + "-" + identity.name() + "-" + identity.cluster();
    certificates.issue(name, identity, List.of(), lifetime, Instant.now());
    return Credentials.load(files(certificates.path(), name));
  }

  private static ManagedChannel channel(Network as) {
    return channel(as, config.node(1).grpc().advertise());
  }

  private static ManagedChannel channel(Network as, HostPort address) {
    return as.channelBuilder(NodeAddress.parse(address.toString()), as.nextLoop()).build();
  }

  /** Calls the method with an empty message and returns the status, or OK if it responds. */
  private static <Q, A> Status call(Credentials caller, MethodDescriptor<Q, A> method)
      throws Exception {
    return NodeMethods.call(channel(network.with(caller)), method);
  }

  @Test
  void aCertificatesRoleDecidesWhichMethodsItsHolderReaches() throws Exception {
    for (Role role : Role.values()) {
      String name = role == Role.NODE ? "3" : "x";
      try (Credentials caller =
          holder(new CertificateIdentity(config.clusterId(), role, name), YEAR)) {
        NodeMethods.assertReachedAs(role, channel(network.with(caller)));
      }
    }
  }

  @Test
  void theBackupCertificateServesAnAgentAndItsUseIsRecorded() throws Exception {
    String file = temp.resolve("shop.yaml").toString();
    assertThat(new CommandRun().run("cert", "create", "backup", "-c", file)).isZero();
    try (Credentials agent = Credentials.load(files(certificates.path(), "backup"));
        GrpcClusterAdmin admin = new GrpcClusterAdmin(network.with(operator));
        ClusterSource source =
            new GrpcClusterSource(
                config.clusterId(), config.grpcAddresses().values(), network.with(agent));
        WriterLease lease = source.acquireWriterLease("/backups", "test", Duration.ofMinutes(1));
        SourceCheckpoint checkpoint = source.checkpoint(config.meta().id(), 1)) {
      long label = source.takeCut().getLabelMillis();
      lease.report(ArchiveProgress.newBuilder().setRestorableMillis(label).build());
      String address = config.node(checkpoint.description().getNode()).grpcAddress();
      StatusRequest events = StatusRequest.newBuilder().setEventsAfter(0).build();
      assertThat(admin.status(address, events, Deadline.after(9, TimeUnit.SECONDS)).join() + "")
          .contains("take a checkpoint of group", "/backup/backup");
    }
    Awaitility.waitAtMost(Duration.ofMinutes(1))
        .until(() -> follow("flotilla status ").contains("the newest restorable point is"));
  }

  @Test
  void aCallerThatHasNoValidCertificateOfThisClusterReachesNothing() throws Exception {
    try (Credentials expired =
            holder(
                new CertificateIdentity(config.clusterId(), Role.ADMIN, "old"),
                Duration.ofMinutes(-30));
        Credentials elsewhere =
            holder(new CertificateIdentity("elsewhere", Role.ADMIN, "x"), YEAR)) {
      assertThat(call(expired, AdminGrpc.getStatusMethod()).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(call(elsewhere, AdminGrpc.getStatusMethod()).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
    }
    CertificateDirectory others = new CertificateDirectory(temp.resolve("others"));
    others.createMissing(config, CertificateNames.all(config), List.of(), YEAR, Instant.now());
    Files.copy(
        certificates.path().resolve("ca.crt"),
        others.path().resolve("trusted.crt")); // the caller trusts the cluster, not vice versa
    CertificateFiles admin = files(others.path(), "admin");
    try (Credentials forged =
        Credentials.load(
            new CertificateFiles(
                others.path().resolve("trusted.crt"),
                admin.certificate(),
                admin.key(),
                admin.revoked()))) {
      assertThat(call(forged, AdminGrpc.getStatusMethod()).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
    }
    ManagedChannel plain = channel(network);
    try {
      AdminGrpc.AdminBlockingStub stub =
          AdminGrpc.newBlockingStub(plain).withDeadlineAfter(10, TimeUnit.SECONDS);
      assertThat(
              Status.fromThrowable(
                      catchThrowable(() -> stub.status(StatusRequest.getDefaultInstance())))
                  .getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
    } finally {
      plain.shutdownNow();
    }
  }

  @Test
  void aNodeCannotGreetAsAnotherOne() throws Exception {
    try (Credentials third = holder(CertificateIdentity.node(config.clusterId(), 3), YEAR)) {
      Hello hello =
          Hello.newBuilder()
              .setClusterId(config.clusterId())
              .setNode(2)
              .setToNode(1)
              .setProtocolVersion(2)
              .build();
      assertThat(NodeMethods.greet(channel(network.with(third)), hello).getDescription())
          .isEqualTo("the certificate is not that of node 2");
    }
  }

  @Test
  void aRevokedCertificateEndsWithItsConnections() throws Exception {
    CertificateIdentity identity = new CertificateIdentity(config.clusterId(), Role.CLIENT, "lost");
    try (Credentials lost = holder(identity, YEAR)) {
      ManagedChannel channel = channel(network.with(lost));
      ClientGrpc.ClientBlockingStub stub = ClientGrpc.newBlockingStub(channel);
      CompletableFuture<Status> end = new CompletableFuture<>();
      ClientGrpc.newStub(channel)
          .exchange(
              new StreamObserver<>() {
                @Override
                public void onNext(ReplyBatch replies) {}

                @Override
                public void onError(Throwable failure) {
                  end.complete(Status.fromThrowable(failure));
                }

                @Override
                public void onCompleted() {}
              });
      assertThat(
              stub.withDeadlineAfter(10, TimeUnit.SECONDS)
                  .layout(LayoutRequest.getDefaultInstance())
                  .getClusterId())
          .isEqualTo(config.clusterId());
      HttpClient web = HttpClient.newBuilder().sslContext(lost.sslContext()).build();
      URI keys = URI.create("https://" + config.balancer().advertise() + "/v1/kv");
      assertThat(status(web, HttpRequest.newBuilder(keys))).isEqualTo(200);
      certificates.revoke("client-lost-" + config.clusterId(), Instant.now());
      assertThat(end.get(10, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      channel.shutdownNow();
      // Processes reload the revocation list independently, so some may not have it yet.
      await()
          .atMost(Duration.ofSeconds(10))
          .until(
              () -> call(lost, ClientGrpc.getLayoutMethod()).getCode() == Status.Code.UNAVAILABLE);
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() ->
              catchThrowable(() -> status(web, HttpRequest.newBuilder(keys)))
                  instanceof IOException);
      web.close();
    }
  }

  /** Like an operator, waits until each step takes effect everywhere before starting the next. */
  @Test
  void anotherAuthorityAndNewCertificatesFailNoRequest() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger writes = new AtomicInteger();
    CompletableFuture<Void> writing = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (!done.get()) {
              client.write("k", Integer.toString(writes.get()).getBytes(UTF_8));
              writes.incrementAndGet();
            }
            writing.complete(null);
          } catch (RuntimeException e) {
            writing.completeExceptionally(e);
          }
        });
    // The expiry metric has one-second resolution and must differ between the two CAs.
    certificates.createAuthority(config.clusterId(), Instant.now().plusSeconds(5));
    awaitExpiry("authority", certificates.authorities().getFirst());
    Instant soon = Instant.now().plusSeconds(5); // the same second for all
    for (CertificateNames holder : CertificateNames.all(config)) {
      certificates.issue(holder.file(), holder.identity(), holder.addresses(), YEAR, soon);
    }
    awaitExpiry("certificate", certificates.issuedCertificates().get("n1"));
    certificates.distrustEarlierAuthorities();
    int before = writes.get();
    await().until(() -> writes.get() > before + 10 || writing.isDone());
    done.set(true);
    writing.get(20, TimeUnit.SECONDS);
    try (Credentials admin = Credentials.load(files(certificates.path(), "admin"))) {
      assertThat(call(admin, AdminGrpc.getStatusMethod()).isOk()).isTrue();
    }
    try (HttpClient web = HttpClient.newBuilder().sslContext(adminChoosingByIssuer()).build()) {
      URI access = URI.create("https://" + config.balancer().advertise() + "/api/access");
      assertThat(status(web, HttpRequest.newBuilder(access))).isEqualTo(200);
    }
  }

  /** Like a browser, the context sends its certificate only if the server accepts the issuer. */
  private static SSLContext adminChoosingByIssuer() throws IOException {
    CertificateFiles admin = files(certificates.path(), "admin");
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(admin.authorities().toFile())
            .keyManager(admin.certificate().toFile(), admin.key().toFile());
    return ((JdkSslContext) builder.build()).context();
  }

  private static void awaitExpiry(String what, X509Certificate certificate) {
    String line =
        "flotilla_%s_expiry_timestamp_seconds".formatted(what)
            + "(\\{[^}]*})? "
            + Pattern.quote(
                Double.toString(certificate.getNotAfter().toInstant().getEpochSecond()));
    Pattern expected = Pattern.compile(line);
    for (HostPort address :
        Stream.concat(
                Stream.of(config.balancer().advertise()),
                config.nodes().stream().map(node -> node.http().advertise()))
            .toList()) {
      await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> expected.matcher(page(address, "/metrics").body()).find());
    }
  }

  private static HttpResponse<String> page(HostPort address, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("https://" + address + path)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void portsWithTlsAnswerHealthProbesInPlainTextAndNothingElse() throws Exception {
    for (HostPort address :
        List.of(config.balancer().advertise(), config.node(1).http().advertise())) {
      try (HttpClient plain = HttpClient.newHttpClient()) {
        int reach = address.equals(config.balancer().advertise()) ? 200 : 404;
        Map<String, Integer> expected = Map.of("/livez", 200, "/reachz", reach, "/metrics", 400);
        for (Map.Entry<String, Integer> one : expected.entrySet()) {
          HttpResponse<String> answer =
              plain.send(
                  HttpRequest.newBuilder(URI.create("http://" + address + one.getKey())).build(),
                  HttpResponse.BodyHandlers.ofString());
          assertThat(answer.statusCode()).as(one.getKey()).isEqualTo(one.getValue());
          if (one.getValue() == 400) {
            assertThat(answer.body()).contains("this port speaks https");
          }
        }
      }
    }
  }

  /** The caller that enables access gets root's token. */
  @Test
  void onlyAnOperatorsCertificateAdministersBeforeAccessIsEnabled() throws Exception {
    URI access = URI.create("https://" + config.balancer().advertise() + "/api/access");
    HostPort etcd = Objects.requireNonNull(config.balancer().etcd()).advertise();
    for (Role role : List.of(Role.USER, Role.CLIENT, Role.ADMIN)) {
      try (Credentials caller =
              holder(new CertificateIdentity(config.clusterId(), role, "root"), YEAR);
          HttpClient web = HttpClient.newBuilder().sslContext(caller.sslContext()).build()) {
        assertThat(status(web, HttpRequest.newBuilder(access)))
            .isEqualTo(role == Role.ADMIN ? 200 : 403);
        assertThat(
                NodeMethods.call(channel(network.with(caller), etcd), AuthGrpc.getUserListMethod())
                    .getCode())
            .isEqualTo(role == Role.ADMIN ? Status.Code.OK : Status.Code.PERMISSION_DENIED);
      }
    }
  }

  @Test
  void aCallerThatMayOnlyReadAtANodeChangesNothingThere() throws Exception {
    URI node = URI.create("https://" + config.node(1).http().advertise());
    try (Credentials monitor =
            holder(new CertificateIdentity(config.clusterId(), Role.MONITOR, "m"), YEAR);
        HttpClient reader = HttpClient.newBuilder().sslContext(monitor.sslContext()).build()) {
      assertThat(status(reader, HttpRequest.newBuilder(node.resolve("/status")))).isEqualTo(200);
      assertThat(
              status(
                  reader,
                  HttpRequest.newBuilder(node.resolve("/step-down"))
                      .POST(HttpRequest.BodyPublishers.noBody())))
          .isEqualTo(403);
      URI balancer = URI.create("https://" + config.balancer().advertise());
      assertThat(status(reader, HttpRequest.newBuilder(balancer.resolve("/metrics"))))
          .isEqualTo(200);
      assertThat(status(reader, HttpRequest.newBuilder(balancer.resolve("/v1/kv")))).isEqualTo(401);
    }
  }

  private static int status(HttpClient caller, HttpRequest.Builder request) throws Exception {
    return caller.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  @Test
  void aCallerThatTrustsTheAuthorityAndHasNoCertificateIsToldWhatIsMissing() {
    CommandRun run = new CommandRun();
    int exitCode =
        run.run(
            "get",
            "greeting",
            "--cluster",
            "https://" + config.balancer().advertise(),
            "--ca",
            certificates.path().resolve("ca.crt").toString());
    assertThat(exitCode).isEqualTo(ExitCode.FAILED);
    assertThat(run.err()).contains("show a client certificate");
  }

  @Test
  void etcdsClientsUseTlsForGrpcAndJson() throws Exception {
    ClusterConfig.Endpoint etcd = Objects.requireNonNull(config.balancer().etcd());
    HttpResponse<String> json =
        http.send(
            HttpRequest.newBuilder(URI.create("https://" + etcd.advertise() + "/v3/kv/put"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\",\"value\":\"Yg==\"}"))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(json.statusCode()).as(json.body()).isEqualTo(200);
    ManagedChannel channel =
        network
            .with(operator)
            .channelBuilder(NodeAddress.parse(etcd.advertise().toString()), network.nextLoop())
            .build();
    try {
      assertThat(
              KVGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(20, TimeUnit.SECONDS)
                  .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build())
                  .getKvs(0)
                  .getValue()
                  .toStringUtf8())
          .isEqualTo("b");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aJavaClientWithoutTheRightCertificateIsToldTheCause() throws Exception {
    String node = config.node(1).grpc().advertise().toString();
    String balancer = config.balancer().advertise().toString();
    CertificateFiles expired = issue(Role.CLIENT, "expired", Duration.ofMinutes(-30));
    CertificateFiles user = issue(Role.USER, "ann", YEAR);
    // A rejected client retries until its timeout, so both run concurrently.
    Future<String> withNone =
        refusal(FlotillaClient.builder(node, "http://" + balancer, "https://" + balancer));
    Future<String> withExpired = refusal(withTls(expired, node));
    assertThat(withNone.get())
        .contains(
            node + ": it requires TLS",
            "http://" + balancer + ": it requires TLS",
            "https://" + balancer + ": its certificate is not trusted");
    assertThat(withExpired.get()).contains("refuses this client's certificate");
    assertThat(catchThrowable(withTls(user, node)::connect)).hasMessageContaining("only balancers");
    try (FlotillaClient java = withTls(user, "https://" + balancer).connect()) {
      java.withTimeout(Duration.ofMinutes(1)).put("of-ann", "x");
      assertThat(client.read("of-ann").body()).isEqualTo("x".getBytes(UTF_8));
    }
    // Until access is enabled, a token does not replace a certificate.
    FlotillaClientBuilder withToken = FlotillaClient.builder("https://" + balancer).token("t");
    assertThat(catchThrowable(withToken.tls(user.authorities())::connect))
        .hasMessageContaining("show a client certificate");
  }

  private static CertificateFiles issue(Role role, String name, Duration lifetime)
      throws IOException {
    holder(new CertificateIdentity(config.clusterId(), role, name), lifetime).close();
    return files(certificates.path(), role + "-" + name + "-" + config.clusterId());
  }

  private static FlotillaClientBuilder withTls(CertificateFiles files, String address) {
    return FlotillaClient.builder(address)
        .tls(files.authorities(), files.certificate(), files.key());
  }

  private static Future<String> refusal(FlotillaClientBuilder builder) {
    builder.connectTimeout(Duration.ofSeconds(8));
    return CompletableFuture.supplyAsync(
        () -> catchThrowable(builder::connect).getMessage(), Thread.ofPlatform()::start);
  }

  @Test
  void aJavaClientUsesItsCertificate() throws Exception {
    holder(new CertificateIdentity(config.clusterId(), Role.CLIENT, "java"), YEAR).close();
    CertificateFiles files = files(certificates.path(), "client-java-" + config.clusterId());
    try (FlotillaClient java =
        FlotillaClient.builder(config.node(1).grpc().advertise().toString())
            .tls(files.authorities(), files.certificate(), files.key())
            .connect()) {
      java.put("java", "x");
      assertThat(client.read("java").body()).isEqualTo("x".getBytes(UTF_8));
    }
  }
}
