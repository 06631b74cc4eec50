package dev.flotilla.client;

import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.Credentials;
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
 * @param secretFile the file with the cluster's secret, or null
 */
record ConnectionSettings(
    List<String> addresses,
    @Nullable String clusterId,
    Duration timeout,
    @Nullable CertificateFiles files,
    @Nullable Path authorities,
    @Nullable Supplier<String> token,
    @Nullable Path secretFile,
    boolean throughBalancers) {

  /**
   * Returns whether requests go through balancers, either because the application chose so or
   * because the client has no credentials that a node accepts.
   */
  boolean usesBalancers(@Nullable Credentials credentials) {
    return throughBalancers || token != null || !mayCallNodes(credentials);
  }

  /** Returns false if the client uses TLS, and has no certificate that a node accepts. */
  boolean mayCallNodes(@Nullable Credentials credentials) {
    List<CertificateIdentity> identities =
        credentials == null ? List.of() : credentials.identities();
    boolean isUserCertificate =
        !identities.isEmpty()
            && identities.stream()
                .allMatch(identity -> identity.role() == CertificateIdentity.Role.USER);
    return authorities == null && !isUserCertificate;
  }
}
