package dev.flotilla.launcher.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mistake in one of the TLS files does not keep a certificate or an authority trusted. */
@Tag("slow")
final class InvalidCertificateFilesTest {
  private static final String CLUSTER =
      """
      cluster: shop
      groups: [{name: g1, nodes: [n1, n2]}]
      nodes: [{name: n1, grpc: "127.0.0.1:7001"}, {name: n2, grpc: "127.0.0.1:7002"}]
      """;
  private static final String CUT_OFF = "-----BEGIN X509 CRL-----\nMIIB";

  @TempDir private Path temp;
  private final List<Credentials> loaded = new ArrayList<>();

  @AfterEach
  void close() {
    loaded.forEach(Credentials::close);
  }

  private void cert(String... arguments) {
    List<String> all = new ArrayList<>(List.of("cert"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--cluster", temp.resolve("cluster.yaml").toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(run::err).isZero();
  }

  /** Returns a node's files in a copy of the directory, as on a machine of its own. */
  private CertificateFiles copy(String machine, String node) throws IOException {
    Path directory = Files.createDirectory(temp.resolve(machine));
    try (var files = Files.list(temp.resolve("tls"))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(file.getFileName()));
      }
    }
    return ClusterConfig.Tls.inDirectory(directory).files(node);
  }

  private Credentials load(CertificateFiles files) throws IOException {
    loaded.add(Credentials.load(files));
    return loaded.getLast();
  }

  private static boolean trusts(Credentials client, Credentials server) throws IOException {
    InetAddress host = InetAddress.getByAddress("127.0.0.1", new byte[] {127, 0, 0, 1});
    try (ServerSocket port =
        server.sslContext().getServerSocketFactory().createServerSocket(0, 1, host)) {
      Thread.startVirtualThread(() -> {
        try (var accepted = port.accept()) {
          var _ = accepted.getInputStream().read();
        } catch (IOException e) {
          // The client reports the outcome.
        }
      });
      try (var socket =
          client.sslContext().getSocketFactory().createSocket(host, port.getLocalPort())) {
        ((SSLSocket) socket).startHandshake();
        return true;
      } catch (IOException e) {
        return false;
      }
    }
  }

  @Test
  void whatIsRevokedOrRemovedIsNotTrustedWhileAFileIsInvalid() throws IOException {
    Files.writeString(temp.resolve("cluster.yaml"), CLUSTER);
    cert("create");
    Credentials n1 = load(copy("revoked", "n1"));
    Credentials n2 = load(copy("innocent", "n2"));
    CertificateFiles brokenKey = copy("broken-key", "n2");
    CertificateFiles brokenList = copy("broken-list", "n2");
    CertificateFiles brokenAuthorities = copy("broken-authorities", "n2");
    List<Credentials> clients = List.of(load(brokenKey), load(brokenList), load(brokenAuthorities));
    for (Credentials client : clients) {
      assertThat(trusts(client, n1)).isTrue();
    }

    cert("revoke", "n1");
    Files.writeString(brokenKey.key(), "");
    Files.copy(temp.resolve("tls/ca.crl"), brokenKey.revoked());
    Files.writeString(brokenList.revoked(), CUT_OFF + "\n", StandardOpenOption.CREATE_NEW);
    Files.writeString(
        brokenList.revoked(), Files.readString(brokenKey.revoked()), StandardOpenOption.APPEND);
    Files.writeString(brokenAuthorities.authorities(), "-----BEGIN CERTIFICATE-----\nMIIB");

    for (Credentials client : clients) {
      await().atMost(Duration.ofSeconds(30)).until(() -> !trusts(client, n1));
    }
    assertThat(trusts(clients.get(0), n2)).isTrue();
    assertThat(trusts(clients.get(1), n2)).isTrue();
  }

  @Test
  void withoutTheAuthoritiesFileOnlyTheOwnAuthorityIsTrusted() throws IOException {
    Files.writeString(temp.resolve("cluster.yaml"), CLUSTER);
    cert("create");
    cert("renew", "ca");
    Credentials ofEarlierCa = load(copy("earlier", "n1"));
    cert("renew");
    Credentials renewed = load(copy("renewed", "n1"));
    CertificateFiles files = copy("client", "n2");
    Credentials client = load(files);
    assertThat(trusts(client, ofEarlierCa)).isTrue();

    Files.delete(files.authorities());

    await().atMost(Duration.ofSeconds(30)).until(() -> !trusts(client, ofEarlierCa));
    assertThat(trusts(client, renewed)).isTrue();
  }
}
