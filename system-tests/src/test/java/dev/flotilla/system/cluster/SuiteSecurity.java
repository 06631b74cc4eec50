package dev.flotilla.system.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.launcher.certs.CertificateFolder;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.certs.RootToken;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.net.Network;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.tls.CertificateFiles;
import dev.flotilla.tls.Credentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;

/**
 * Connections of the process tests: plain ones, or with {@code -Dflotilla.secure=true} those that a
 * secured cluster needs. They are for the cluster that was started last; the tests run one at a
 * time.
 */
public final class SuiteSecurity {
  public static final String PROPERTY = "flotilla.secure";
  public static final boolean ON = Boolean.getBoolean(PROPERTY);

  /** Who a connection belongs to. */
  public enum Party {
    /** Has no certificate, but a token for all keys. Not root, so that its rights are looked up. */
    USER,
    CLIENT,
    ADMIN,
    NODE
  }

  private record Contexts(SslContext grpc, SSLContext jdk) {}

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Map<Party, Contexts> TLS = new EnumMap<>(Party.class);
  private static ClusterConfig config;
  private static String token;

  private SuiteSecurity() {}

  /** Makes the certificates that the cluster and its tests lack, and uses them from now on. */
  public static void useCertificates(Path clusterFile) throws IOException {
    if (!ON) {
      return;
    }
    config = ClusterYaml.read(clusterFile, Overrides.none());
    ClusterConfig.Tls tls = config.security().tls();
    List<CertificateNames> holders = new ArrayList<>(CertificateNames.all(config));
    holders.add(CertificateNames.of(config, "client/tests"));
    new CertificateFolder(tls.directory())
        .createMissing(config, holders, List.of(), Duration.ofDays(365), Instant.now());
    SslContextBuilder anonymous =
        SslContextBuilder.forClient().trustManager(tls.authorities().toFile());
    JdkSslContext user =
        (JdkSslContext) GrpcSslContexts.configure(anonymous, SslProvider.JDK).build();
    TLS.put(Party.USER, new Contexts(user, user.context()));
    Map.of(Party.CLIENT, "client-tests", Party.ADMIN, "admin", Party.NODE, "n1")
        .forEach((party, name) -> {
          Credentials own = credentials(name);
          TLS.put(party, new Contexts(own.forClient(), own.sslContext()));
        });
  }

  /** Closing only stops the reading of the files, which do not change. */
  private static Credentials credentials(String name) {
    try (Credentials credentials = ProcessCredentials.load(config, name)) {
      return credentials;
    }
  }

  /** Enables access on the running cluster, adds the user, and checks that others are refused. */
  public static void enableAccess() throws IOException {
    if (!ON) {
      return;
    }
    try {
      assertThat(RootToken.createMissing(config)).isEmpty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
    URI balancer = URI.create(url(config.balancer().advertise().toString()));
    HttpApi admin = new HttpApi(balancer, TIMEOUT, context(Party.ADMIN));
    admin.post("/api/access", Map.of("action", "grant", "role", "keys", "read", "", "write", ""));
    HttpApi.Response added =
        admin.post("/api/access", Map.of("action", "add-user", "user", "tests", "role", "keys"));
    token = added.document().path("token").asString("");
    assertThat(token).as(added.detail()).isNotEmpty();
    HttpApi user = new HttpApi(balancer, TIMEOUT, context(Party.USER), token);
    Awaitility.await("the token is valid")
        .atMost(TIMEOUT)
        .ignoreException(CommandFailure.class)
        .until(() -> user.send("GET", HttpApi.keyPath("absent")).isAbsent());
    HttpApi nobody = new HttpApi(balancer, TIMEOUT, context(Party.USER));
    assertThat(nobody.post("/request", Map.of()).status()).as("without a token").isEqualTo(401);
  }

  private static SSLContext context(Party party) {
    return TLS.get(party).jdk();
  }

  public static String url(String address) {
    return (ON ? "https://" : "http://") + address;
  }

  /** The headers with the user's token. */
  public static Map<String, String> headers() {
    return ON ? Map.of("Authorization", "Bearer " + token) : Map.of();
  }

  /** A request with the user's token. */
  public static HttpRequest.Builder request(URI uri) {
    HttpRequest.Builder request = HttpRequest.newBuilder(uri);
    headers().forEach(request::header);
    return request;
  }

  public static HttpClient.Builder http(Party party) {
    return ON ? HttpClient.newBuilder().sslContext(context(party)) : HttpClient.newBuilder();
  }

  /** Not connected yet. */
  public static Socket socket(Party party) throws IOException {
    return ON ? context(party).getSocketFactory().createSocket() : new Socket();
  }

  public static ManagedChannel channel(String address, Party party) {
    NettyChannelBuilder channel = NettyChannelBuilder.forTarget(address);
    if (!ON) {
      return channel.usePlaintext().build();
    }
    if (party == Party.USER) {
      Metadata metadata = new Metadata();
      metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
      channel.intercept(MetadataUtils.newAttachHeadersInterceptor(metadata));
    }
    return channel.sslContext(TLS.get(party).grpc()).build();
  }

  /** With a certificate of the role {@code client}. */
  public static Network network() {
    return new Network(1).with(ON ? credentials("client-tests") : null);
  }

  public static Network adminNetwork() {
    return new Network(1).with(ON ? credentials(ProcessCredentials.ADMIN) : null);
  }

  /** With a certificate of the role {@code client}. */
  public static FlotillaClientBuilder client(String... addresses) {
    FlotillaClientBuilder builder = FlotillaClient.builder(addresses);
    if (!ON) {
      return builder;
    }
    CertificateFiles files = config.security().tls().files("client-tests");
    return builder.tls(files.authorities(), files.certificate(), files.key());
  }
}
