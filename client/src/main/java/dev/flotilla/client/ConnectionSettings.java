package dev.flotilla.client;

import dev.flotilla.tls.CertificateFiles;
import dev.flotilla.tls.CertificateIdentity;
import dev.flotilla.tls.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings collected by a {@link FlotillaClientBuilder}.
 *
 * @param clusterId the expected cluster id, or null to accept any cluster
 * @param timeout the time allowed for discovering the cluster
 * @param files the client's TLS files, or null if the client has no certificate
 * @param authorities the certificate authorities that a client without a certificate trusts, or
 *     null for the system's
 */
record ConnectionSettings(
    List<String> addresses,
    @Nullable String clusterId,
    Duration timeout,
    @Nullable CertificateFiles files,
    @Nullable Path authorities,
    @Nullable Supplier<String> token,
    boolean throughBalancers) {

  /**
   * Returns whether requests go through balancers, either because the application chose so or
   * because the client has no credentials that a node accepts.
   */
  boolean usesBalancers(@Nullable Credentials credentials) {
    List<CertificateIdentity> identities =
        credentials == null ? List.of() : credentials.identities();
    boolean isUserCertificate =
        !identities.isEmpty()
            && identities.stream()
                .allMatch(identity -> identity.role() == CertificateIdentity.Role.USER);
    return throughBalancers || token != null || authorities != null || isUserCertificate;
  }
}
