package dev.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.certs.RootToken;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Redis port of a real cluster with TLS: certificates and tokens. */
@Tag("slow")
final class SecureRedisPortTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path folder;
  private int port;
  private ClusterConfig config;

  private RespSocket withCertificate(String name) throws IOException {
    try (Credentials own = ProcessCredentials.load(config, name)) {
      return new RespSocket(own.sslContext().getSocketFactory().createSocket(), port);
    }
  }

  private RespSocket withoutCertificate() throws IOException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(config.security().tls().authorities().toFile());
    SSLContext tls = ((JdkSslContext) builder.build()).context();
    return new RespSocket(tls.getSocketFactory().createSocket(), port);
  }

  @Test
  void aCertificateOrATokenLetsAClientIn() throws Exception {
    config = ClusterBuilder.in(folder).nodes(1).group("g1", "n1").redisPort().tls(true).write();
    port = config.balancer().redis().listen().port();
    Files.createDirectories(config.logDirectory());
    CertificateDirectory certificates = new CertificateDirectory(folder.resolve("tls"));
    List<CertificateNames> holders = new ArrayList<>(CertificateNames.all(config));
    holders.add(CertificateNames.of(config, "client/shop"));
    certificates.createMissing(config, holders, List.of(), Duration.ofDays(365), Instant.now());
    try (InJvmCluster _ = ClusterBuilder.inThisJvm(config).awaitReady();
        RespSocket plain = new RespSocket(new Socket(), port);
        RespSocket shop = withCertificate("client-shop");
        RespSocket node = withCertificate("n1");
        RespSocket anonymous = withoutCertificate()) {
      assertThat(plain.write("set a b\r\n").readAll()).containsExactly("-ERR this port speaks TLS");
      assertThat(anonymous.call("GET a")).startsWith("-NOAUTH show a client certificate");
      assertThat(anonymous.call("AUTH default x")).startsWith("-NOAUTH show a client certificate");
      assertThat(node.call("GET a")).startsWith("-NOAUTH show a client certificate");
      Awaitility.await().atMost(PATIENCE).until(() -> shop.call("GET a"), "$-1"::equals);
      String large = "v".repeat(1 << 20);
      assertThat(shop.call("SET a " + large)).isEqualTo("+OK");
      assertThat(shop.call("TIME")).matches("\\*2 \\$10 \\d+ \\$\\d \\d+");
      assertThat(shop.call("ACL WHOAMI")).isEqualTo("$4 shop");
      try (RespSocket leaving = withCertificate("client-shop")) {
        leaving.write(RespSocket.command("RPUSH", "list", "x").repeat(1_000));
        leaving.socket().shutdownOutput();
        assertThat(leaving.readAll()).as("after close_notify").hasSize(1_000);
      }

      assertThat(RootToken.createIfMissing(config)).isEmpty();
      String token = Files.readString(folder.resolve("tls").resolve("root.token")).strip();
      try (RespSocket root = withoutCertificate()) {
        assertThat(root.call("GET a")).isEqualTo("-NOAUTH Authentication required.");
        assertThat(root.call("AUTH " + token)).isEqualTo("+OK");
        assertThat(root.call("GET a")).endsWith(" " + large);
        assertThat(root.write("quit\r\n").readAll()).containsExactly("+OK");
      }
      assertThat(shop.call("STRLEN a")).isEqualTo(":" + large.length());

      certificates.revoke("client-shop", Instant.now());
      assertThat(shop.read()).isEqualTo(RespSocket.CLOSED);
    }
  }
}
