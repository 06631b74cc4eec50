package dev.flotilla.launcher.setup;

import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.connect.BootstrapChecks;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The checks that run before a {@link MachineBundle} is installed. They reject a bundle that is
 * meant for another machine or cluster, or that is older than the installed one.
 */
record InstallChecks(ServiceHost host, MachineBundle bundle) {
  private static final String IDENTITY_FILE = "IDENTITY";

  void requireOwnAddress() throws IOException {
    if (host.hasAddress(bundle.machine().address())) {
      return;
    }
    throw BootstrapChecks.preconditionFailed(
        "this bundle is for %s, which is not an address of this machine."
            .formatted(bundle.machine().address()),
        "Install the bundle that is named after this machine's address. If a router translates that address, see --behind-nat.");
  }

  void requireNoOtherData() throws IOException {
    Path data = host.path(bundle.config().directory());
    if (!Files.isDirectory(data)) {
      return;
    }
    List<String> expected =
        List.of("cluster " + bundle.config().clusterId(), "node " + bundle.machine().node().id());
    try (DirectoryStream<Path> nodes =
        Files.newDirectoryStream(data, node -> Files.exists(node.resolve(IDENTITY_FILE)))) {
      for (Path node : nodes) {
        List<String> found =
            Files.readAllLines(node.resolve(IDENTITY_FILE), StandardCharsets.ISO_8859_1).stream()
                .filter(line -> line.matches("(cluster|node) .*"))
                .toList();
        if (!found.equals(expected)) {
          throw BootstrapChecks.preconditionFailed(
              "%s has the data of %s, but this bundle is for %s."
                  .formatted(node, String.join(", ", found), String.join(", ", expected)),
              "If that node is no longer needed, disable and stop its services, and move its directory out of "
                  + data
                  + ".");
        }
      }
    }
  }

  /**
   * Fails if the machine is already set up with a different CA, or if the bundle would undo a
   * certificate revocation. Two clusters may have the same name, so only the CA distinguishes them.
   */
  void requireSameAuthority() throws IOException {
    Path authorities = installedPath(MachineBundle.CA_FILE);
    if (Stream.of(
            authorities,
            installedPath(MachineBundle.CLUSTER_FILE),
            host.path(bundle.machine().node().directory()).resolve(IDENTITY_FILE))
        .noneMatch(Files::exists)) {
      return;
    }
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      if (!Files.exists(authorities)
          || Collections.disjoint(
              Pem.certificates(authorities),
              factory.generateCertificates(openBundledFile(MachineBundle.CA_FILE)))) {
        throw BootstrapChecks.preconditionFailed(
            "this machine has the settings or data of a cluster that does not use this bundle's certificate authority.",
            "Use a bundle from that cluster's directory. If that directory is lost, see --new-authority.");
      }
      Path revoked = installedPath(MachineBundle.CRL_FILE);
      if (Files.exists(revoked)
          && !revokedSerials(factory.generateCRLs(openBundledFile(MachineBundle.CRL_FILE)))
              .containsAll(revokedSerials(Pem.revocationLists(revoked)))) {
        throw BootstrapChecks.preconditionFailed(
            "this bundle is outdated, and would make revoked certificates valid again.",
            "Write a current one with: flotilla setup create");
      }
    } catch (GeneralSecurityException e) {
      throw new IOException("the bundle's certificates cannot be read: " + e.getMessage(), e);
    }
  }

  private static Set<BigInteger> revokedSerials(Collection<? extends CRL> lists) {
    return lists.stream()
        .flatMap(list -> Stream.ofNullable(((X509CRL) list).getRevokedCertificates()))
        .flatMap(Set::stream)
        .map(X509CRLEntry::getSerialNumber)
        .collect(Collectors.toSet());
  }

  private Path installedPath(String name) {
    return host.path(MachineBundle.DIRECTORY).resolve(name);
  }

  private InputStream openBundledFile(String name) {
    return new ByteArrayInputStream(bundle.text(name).getBytes(StandardCharsets.UTF_8));
  }
}
