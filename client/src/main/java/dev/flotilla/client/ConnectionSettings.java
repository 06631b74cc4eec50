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
 * What a {@link FlotillaClientBuilder} has collected.
 *
 * @param clusterId null = any cluster
 * @param timeout for finding the cluster
 * @param files null = the client has no certificate
 * @param authorities to trust without a certificate; null = the system's
 */
record ConnectionSettings(
    List<String> addresses,
    @Nullable String clusterId,
    Duration timeout,
    @Nullable CertificateFiles files,
    @Nullable Path authorities,
    @Nullable Supplier<String> token,
    boolean throughBalancers) {

  /** Whether that was asked for, or the client has nothing that a node would accept. */
  boolean usesBalancers(@Nullable Credentials credentials) {
    List<CertificateIdentity> own = credentials == null ? List.of() : credentials.identities();
    boolean user =
        !own.isEmpty() && own.stream().allMatch(one -> one.role() == CertificateIdentity.Role.USER);
    return throughBalancers || token != null || authorities != null || user;
  }
}
