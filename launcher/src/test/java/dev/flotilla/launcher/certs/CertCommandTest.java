package dev.flotilla.launcher.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.config.ClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertCommandTest {
  private static final String CLUSTER =
      """
      cluster: shop
      groups:
        - {name: g1, nodes: [n1, n2]}
      nodes:
        - {name: n1, grpc: "10.0.0.1:7001"}
        - {name: n2, grpc: {listen: "0.0.0.0:7001", advertise: "n2.example:7001"}, http: "n2.example:8081"}
      balancer: {http: "10.0.0.9:8080", host-names: [db.example]}
      """;

  @TempDir Path temp;

  private CertificateDirectory certificates = new CertificateDirectory(Path.of("."));

  @BeforeEach
  void write() throws IOException {
    Files.writeString(temp.resolve("shop.yaml"), CLUSTER);
    certificates = new CertificateDirectory(temp.resolve("tls"));
  }

  private CommandRun run(int exitCode, String... arguments) {
    List<String> all = new ArrayList<>(List.of("cert"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--config", temp.resolve("shop.yaml").toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(run.err()).isEqualTo(exitCode);
    return run;
  }

  private X509Certificate certificate(String name) throws IOException {
    return certificates.issuedCertificates().get(name);
  }

  private List<Object> names(String name) throws Exception {
    return certificate(name).getSubjectAlternativeNames().stream()
        .<Object>map(each -> each.get(1))
        .toList();
  }

  @Test
  void everyProcessOfTheClusterFileGetsACertificateWithItsAddresses() throws Exception {
    assertThat(run(ExitCode.DONE, "create").out()).contains("tls: tls");
    Files.writeString(temp.resolve("tls/._n1.crt"), "what macOS adds to a copy");
    assertThat(certificates.issuedCertificates()).containsOnlyKeys("admin", "balancer", "n1", "n2");
    assertThat(names("n1"))
        .contains("flotilla://shop/node/1", "10.0.0.1", "localhost", "127.0.0.1")
        .doesNotContain("0.0.0.0");
    assertThat(names("n2")).contains("flotilla://shop/node/2", "n2.example");
    assertThat(names("balancer")).contains("flotilla://shop/balancer/balancer", "db.example");
    assertThat(names("admin")).containsExactly("flotilla://shop/admin/admin");
    for (String key : List.of("ca", "n1", "admin")) {
      assertThat(
              PosixFilePermissions.toString(
                  Files.getPosixFilePermissions(temp.resolve("tls").resolve(key + ".key"))))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void aSecondCreateIssuesOnlyMissingCertificates() throws Exception {
    run(ExitCode.DONE, "create");
    X509Certificate before = certificate("n1");
    run(ExitCode.DONE, "create", "user/anna", "n1");
    assertThat(certificate("n1")).isEqualTo(before);
    assertThat(CertificateIdentity.of(certificate("user-anna")))
        .extracting(CertificateIdentity::toString)
        .containsExactly("flotilla://shop/user/anna");
    assertThat(run(ExitCode.USAGE, "create", "n7").err()).contains("There is no holder n7");
    assertThat(run(ExitCode.USAGE, "create", "node/1").err()).contains("no holder");
  }

  @Test
  void aRenewedCertificateKeepsAddressesThatTheFileDoesNotName() throws Exception {
    run(ExitCode.DONE, "create", "n1", "--address", "n1.other");
    X509Certificate before = certificate("n1");
    run(ExitCode.DONE, "renew", "n1");
    assertThat(certificate("n1").getSerialNumber()).isNotEqualTo(before.getSerialNumber());
    assertThat(names("n1")).contains("10.0.0.1", "n1.other");
    run(ExitCode.NOT_FOUND, "renew", "n2");
  }

  @Test
  void aCertificateStaysRevokedAfterAnotherIsRevoked() throws Exception {
    run(ExitCode.DONE, "create");
    run(ExitCode.DONE, "revoke", "n1");
    run(ExitCode.DONE, "revoke", "n2");
    assertThat(run(ExitCode.DONE, "list").out())
        .containsPattern("n1 .*revoked")
        .containsPattern("n2 .*revoked")
        .containsPattern("admin .*valid");
  }

  /**
   * An attacker who stole the key of a renewed certificate could use it for the rest of its year.
   */
  @Test
  void aRenewedCertificateIsRevokedWithItsSuccessor() throws Exception {
    run(ExitCode.DONE, "create");
    X509Certificate stolen = certificate("n1");
    run(ExitCode.DONE, "renew");
    X509Certificate other = certificate("n2");
    run(ExitCode.DONE, "revoke", "n1");
    assertThat(certificates.isRevoked(stolen)).isTrue();
    assertThat(certificates.isRevoked(certificate("n1"))).isTrue();
    assertThat(certificates.isRevoked(other)).isFalse();
  }

  @Test
  void revokeFailsWithAdviceIfAnEarlierCaIssuedOneOfTheCertificates() throws Exception {
    run(ExitCode.DONE, "create");
    run(ExitCode.DONE, "renew", "ca");
    run(ExitCode.DONE, "renew");
    assertThat(run(ExitCode.FAILED, "revoke", "n1").err()).contains("cert revoke ca");
    assertThat(certificates.isRevoked(certificate("n1"))).isTrue();
    run(ExitCode.DONE, "revoke", "ca");
  }

  /** A full disk or a broken copy leaves such a file. */
  @Test
  void anEmptyCrlFileIsRefusedWhenCredentialsAreLoaded() throws Exception {
    run(ExitCode.DONE, "create");
    run(ExitCode.DONE, "revoke", "n1");
    Files.writeString(temp.resolve("tls/ca.crl"), "");
    assertThatThrownBy(() ->
            Credentials.load(ClusterConfig.Tls.inDirectory(certificates.path()).files("n2"))
                .close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("found none");
  }

  @Test
  void anEarlierCaCannotBeRevokedUntilItsCertificatesAreRenewed() throws Exception {
    run(ExitCode.DONE, "create");
    run(ExitCode.DONE, "renew", "ca");
    assertThat(certificates.authorities()).hasSize(2);
    assertThat(run(ExitCode.FAILED, "revoke", "ca").err()).contains("Renew them first");
    run(ExitCode.DONE, "renew");
    run(ExitCode.DONE, "revoke", "ca");
    assertThat(certificates.authorities()).hasSize(1);
    certificate("n1").verify(certificates.authorities().getFirst().getPublicKey());
  }

  @Test
  void anAddressIsAddedToAnExistingCertificateUnlessThatIsRevoked() throws Exception {
    run(ExitCode.DONE, "create", "n1", "--address=first.example");
    run(ExitCode.DONE, "create", "n1", "--address=second.example,fd00::1");

    assertThat(names("n1")).contains("first.example", "second.example", "10.0.0.1");
    assertThat(run(ExitCode.DONE, "create", "n1", "--address=fd00::1").out())
        .contains("All of them exist");

    run(ExitCode.DONE, "revoke", "n1");
    assertThat(run(ExitCode.DONE, "create", "n1", "--address=third.example").err())
        .contains("does not cover third.example");
    assertThat(certificates.isRevoked(certificate("n1"))).isTrue();
  }

  @Test
  void aHostNameThatTheExistingCertificateLacksIsNamed() throws Exception {
    assertThat(run(ExitCode.DONE, "create").err()).isEmpty();
    Files.writeString(temp.resolve("shop.yaml"), CLUSTER.replace("db.example", "new.example"));

    assertThat(run(ExitCode.DONE, "create").err())
        .contains("balancer.crt exists, but does not cover new.example;");
  }
}
