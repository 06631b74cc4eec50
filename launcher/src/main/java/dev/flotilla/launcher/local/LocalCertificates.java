package dev.flotilla.launcher.local;

import dev.flotilla.launcher.certs.CertificateFolder;
import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.launcher.config.ClusterConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** Certificates of a cluster that {@code flotilla up} made, whose authority is on this machine. */
final class LocalCertificates {
  private static final Duration LIFETIME = Duration.ofDays(365);

  private LocalCertificates() {}

  /**
   * Makes what is missing or expires soon; does nothing when the cluster has no TLS.
   *
   * @param holders a node names only itself, or nodes that start together would write the same
   *     files
   */
  static void createMissing(ClusterConfig config, Supplier<List<CertificateNames>> holders)
      throws IOException {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls != null) {
      new CertificateFolder(tls.directory())
          .createMissing(config, holders.get(), List.of(), LIFETIME, Instant.now());
    }
  }
}
