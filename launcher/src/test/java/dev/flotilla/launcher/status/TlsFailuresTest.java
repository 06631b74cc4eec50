package dev.flotilla.launcher.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.certs.CertificateDirectory;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands against servers that run, but whose TLS handshakes fail. */
@Tag("slow")
final class TlsFailuresTest {
  private static final Duration YEAR = Duration.ofDays(365);

  private final int port = FreePorts.base();

  @TempDir private Path folder;
  private Path file;
  private ClusterConfig config;
  private CertificateDirectory certificates;

  @BeforeEach
  void createCertificates() throws IOException {
    file =
        Files.writeString(
            folder.resolve("cluster.yaml"),
            """
            cluster: shop
            tls: tls
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}]
            balancers: [{name: b1, http: "127.0.0.1:%d"}]
            """
                .formatted(port, port + 1, port + 2));
    config = ClusterYaml.read(file, Overrides.none());
    certificates = new CertificateDirectory(folder.resolve("tls"));
    certificates.createAuthority("shop", Instant.now().minus(YEAR.multipliedBy(3)));
    CertificateDirectory.createLocal(config, () -> CertificateNames.all(config));
  }

  private void issue(String holder, Collection<String> addresses, Instant at) throws IOException {
    certificates.issue(holder, CertificateNames.of(config, holder).identity(), addresses, YEAR, at);
  }

  private void expire(String holder) throws IOException {
    issue(holder, List.of("127.0.0.1"), Instant.now().minus(YEAR.multipliedBy(2)));
  }

  /** Runs a command while the ports of the node and the balancer present the node's certificate. */
  private String run(int exitCode, String... command) throws IOException {
    try (Credentials credentials = Credentials.load(config.security().tls().files("n1"));
        Network network = new Network(1)) {
      Server node = listen(network.with(credentials), port);
      Server balancer = listen(network.with(credentials), port + 2);
      try {
        CommandRun run = new CommandRun();
        String line = String.join(" ", command) + " --cluster " + file;
        assertThat(run.run(line.split(" "))).as(run::err).isEqualTo(exitCode);
        assertThat(run.out() + run.err())
            .doesNotContain("Exception", "flotilla node n1", "flotilla recover", "flotilla up");
        return run.out() + run.err();
      } finally {
        node.shutdownNow();
        balancer.shutdownNow();
      }
    }
  }

  private static Server listen(Network network, int port) throws IOException {
    return network.serverBuilder(new InetSocketAddress("127.0.0.1", port)).build().start();
  }

  private String status() throws IOException {
    return run(ExitCode.NO_QUORUM, "status");
  }

  @Test
  void anExpiredCertificateIsNamedWithItsRemedy() throws IOException {
    expire("n1");
    assertThat(status())
        .contains(
            "n1 and b1: each has a certificate that has expired",
            "  flotilla cert renew --cluster " + file);
    assertThat(run(ExitCode.FAILED, "health")).contains("it has a certificate that has expired");
    assertThat(run(ExitCode.NO_QUORUM, "init --timeout 1ms")).contains("has expired");
    assertThat(run(ExitCode.FAILED, "members add g1 n1")).contains("has expired");
  }

  @Test
  void aCertificateForAnotherAddressOrTimeIsNamed() throws IOException {
    issue("n1", List.of("db1"), Instant.now());
    assertThat(status()).contains("each has a certificate for another address");
    issue("n1", List.of("127.0.0.1"), Instant.now().plus(YEAR));
    assertThat(status()).contains("not valid yet; check the clocks");
  }

  @Test
  void aCertificateOfAnotherAuthorityIsNamed() throws IOException {
    certificates.createAuthority("shop", Instant.now());
    certificates.distrustEarlierAuthorities();
    issue("admin", List.of(), Instant.now());
    assertThat(status()).contains("a certificate of another authority");
  }

  @Test
  void theCommandsOwnExpiredCertificateIsNamed() throws IOException {
    expire("admin");
    assertThat(status()).contains("n1: it rejects the certificate used here, which has expired");
  }

  @Test
  void aRenewalWithoutTheAuthoritysKeyNamesTheRightMachine() throws IOException {
    Files.delete(folder.resolve("tls/ca.key"));
    assertThat(run(ExitCode.FAILED, "cert renew")).contains("where the certificates were created");
  }

  @Test
  void withoutTheAdminKeyTheStatusUsesThatOfTheLocalNode() throws IOException {
    Files.delete(folder.resolve("tls/admin.key"));
    certificates.revoke("n1", Instant.now());
    assertThat(status()).contains("a certificate that is revoked");
  }
}
