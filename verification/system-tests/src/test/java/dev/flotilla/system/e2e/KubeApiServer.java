package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The real kube-apiserver on a loopback port, with the flags of docs/develop/kube-apiserver.md. */
final class KubeApiServer implements AutoCloseable {
  private static final String TOKEN = "token-of-the-test";
  private static final JsonMapper JSON = new JsonMapper();

  private final Path program;
  private final Path folder;
  private final int port = freePort();
  private final String etcd;
  private final String events;
  private Process process;
  private HttpClient http;

  /**
   * Writes the server's key and token files.
   *
   * @param etcd the {@code host:port} of the store for everything except events
   */
  KubeApiServer(Path program, Path folder, String etcd, String events)
      throws IOException, GeneralSecurityException {
    this.program = program;
    this.folder = Files.createDirectories(folder);
    this.etcd = etcd;
    this.events = events;
    byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
    Files.writeString(
        folder.resolve("accounts.key"),
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder().encodeToString(key)
            + "\n-----END PRIVATE KEY-----\n");
    Files.writeString(folder.resolve("tokens.csv"), TOKEN + ",admin,admin,system:masters\n");
  }

  /** The program that {@code KUBE_APISERVER} names, or else the one on the path. */
  static Optional<Path> find() {
    return Stream.concat(
            Stream.ofNullable(System.getenv("KUBE_APISERVER")).map(Path::of),
            Stream.of(System.getenv("PATH").split(":"))
                .map(folder -> Path.of(folder, "kube-apiserver")))
        .filter(Files::isExecutable)
        .findFirst();
  }

  static int freePort() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the server and waits until it is ready, which includes having read all objects. */
  void start() throws IOException {
    Path log = folder.resolve("log");
    process =
        new ProcessBuilder(
                program.toString(),
                "--etcd-servers=http://" + etcd,
                "--etcd-servers-overrides=/events#http://" + events,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--secure-port=" + port,
                "--endpoint-reconciler-type=none",
                "--cert-dir=" + folder,
                "--token-auth-file=" + folder.resolve("tokens.csv"),
                "--service-account-issuer=https://127.0.0.1:" + port,
                "--service-account-key-file=" + folder.resolve("accounts.key"),
                "--service-account-signing-key-file=" + folder.resolve("accounts.key"),
                "--service-cluster-ip-range=10.0.0.0/24",
                "--disable-admission-plugins=ServiceAccount")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Awaitility.await("kube-apiserver is ready")
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofMillis(250))
        .failFast(() ->
            assertThat(process.isAlive()).as(() -> "it has ended: " + lastLines(log)).isTrue())
        .ignoreExceptions()
        .until(() -> send("GET", "/readyz", "").statusCode() == 200);
  }

  private static String lastLines(Path log) {
    try {
      String text = Files.readString(log);
      return text.substring(Math.max(0, text.length() - 4_000));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a client that trusts only the server's self-signed certificate. */
  private synchronized HttpClient http() throws IOException, GeneralSecurityException {
    if (http == null) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      try (InputStream pem = Files.newInputStream(folder.resolve("apiserver.crt"))) {
        List<Certificate> chain =
            List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(pem));
        trusted.setCertificateEntry("authority", chain.getLast());
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(null, trust.getTrustManagers(), null);
      http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
    }
    return http;
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
        .timeout(Duration.ofSeconds(90))
        .header("Authorization", "Bearer " + TOKEN)
        .header("Content-Type", "application/json");
  }

  HttpResponse<String> send(String method, String path, String body)
      throws IOException, GeneralSecurityException, InterruptedException {
    return http()
        .send(
            request(path).method(method, HttpRequest.BodyPublishers.ofString(body)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a request that must succeed. */
  JsonNode call(String method, String path, String body)
      throws IOException, GeneralSecurityException, InterruptedException {
    HttpResponse<String> response = send(method, path, body);
    assertThat(response.statusCode()).as(response::body).isBetween(200, 299);
    return JSON.readTree(response.body());
  }

  /** Streams the events of a watch. The caller must close the stream. */
  Stream<JsonNode> watch(String path)
      throws IOException, GeneralSecurityException, InterruptedException {
    return http()
        .send(request(path).build(), HttpResponse.BodyHandlers.ofLines())
        .body()
        .map(JSON::readTree);
  }

  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  @Override
  public void close() {
    kill();
    if (http != null) {
      http.shutdownNow();
    }
  }
}
