package dev.flotilla.launcher.options;

import dev.flotilla.common.text.Failures;
import dev.flotilla.common.tls.CertificateFiles;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ProcessCredentials;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options for the trusted certificate authorities and the client certificate. */
public final class TlsOptions {
  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:FLOTILLA_CA}",
      description =
          "Certificate authorities for https, as a PEM file. Default: FLOTILLA_CA if set, else those of the data directory's cluster, else the system's.")
  private @Nullable Path caFile;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      defaultValue = "${env:FLOTILLA_CERT}",
      description =
          "Your certificate, with the key beside it (NAME.crt and NAME.key). Default: FLOTILLA_CERT if set, else admin.crt of the data directory's cluster.")
  private @Nullable Path certificate;

  private final List<Credentials> loaded = new CopyOnWriteArrayList<>();

  /**
   * Returns the certificate files to use, or empty if there is no client certificate. The defaults
   * are the files of the cluster in the data directory.
   */
  public Optional<CertificateFiles> files(Optional<CertificateFiles> defaults) {
    Path clientCertificate = emptyToNull(certificate);
    Path authorities = emptyToNull(caFile);
    if (clientCertificate == null) {
      return authorities == null ? defaults : Optional.empty();
    }
    if (authorities == null) {
      authorities =
          defaults
              .map(CertificateFiles::authorities)
              .orElse(clientCertificate.resolveSibling("ca.crt"));
    }
    String name = String.valueOf(clientCertificate.getFileName()).replaceFirst("\\.[^.]*$", "");
    return Optional.of(
        new CertificateFiles(
            authorities,
            clientCertificate,
            clientCertificate.resolveSibling(name + ".key"),
            authorities.resolveSibling("ca.crl")));
  }

  /** Returns the file of {@code --ca}, if it is set. Fails if the file is missing or invalid. */
  public Optional<Path> authorities() {
    Optional<Path> authorities = Optional.ofNullable(emptyToNull(caFile));
    authorities.ifPresent(TlsOptions::loadTrustContext);
    return authorities;
  }

  private static @Nullable Path emptyToNull(@Nullable Path path) {
    return path == null || path.toString().isEmpty() ? null : path;
  }

  /**
   * Returns the TLS context, or null to use the system's trust store. The defaults are as for
   * {@link #files}. Fails if a file is missing or invalid.
   */
  @SuppressWarnings("resource") // The credentials watch their files until the command exits.
  public @Nullable SSLContext context(Optional<CertificateFiles> defaults) {
    Optional<CertificateFiles> files = files(defaults);
    if (files.isEmpty()) {
      Path authorities = emptyToNull(caFile);
      return authorities == null ? null : loadTrustContext(authorities);
    }
    return load(files.get()).sslContext();
  }

  /** Like {@link #context}, for a gRPC channel. */
  @SuppressWarnings("resource") // The credentials watch their files until the command exits.
  public @Nullable SslContext grpcContext(Optional<CertificateFiles> defaults) {
    Optional<CertificateFiles> files = files(defaults);
    if (files.isPresent()) {
      return load(files.get()).forClient();
    }
    Path authorities = emptyToNull(caFile);
    if (authorities == null) {
      return null;
    }
    try {
      return GrpcSslContexts.forClient().trustManager(Pem.certificates(authorities)).build();
    } catch (IOException | IllegalArgumentException e) {
      throw invalidCaFile(authorities, Failures.describe(e));
    }
  }

  /** Fails with advice if the certificate cannot be used. */
  public void requireUsable(CertificateFiles files) {
    load(files).close();
  }

  /** Stops watching the certificate files. Needed only if the process outlives the command. */
  public void release() {
    loaded.forEach(Credentials::close);
  }

  private Credentials load(CertificateFiles files) {
    try {
      Credentials credentials = Credentials.load(files);
      loaded.add(credentials);
      return credentials;
    } catch (IOException e) {
      throw CommandFailure.failed(
          "There is no usable certificate: " + Failures.describe(e) + ".",
          files.key().equals(Installation.CLUSTER_FILE.resolveSibling("tls/admin.key"))
              ? ProcessCredentials.NO_ADMIN_ADVICE
                  + " Or use a token, and a balancer's URL as --cluster."
              : Pem.isAccessDenied(e)
                  ? ProcessCredentials.permissionDeniedAdvice()
                  : "Make one with: flotilla cert create");
    }
  }

  private static SSLContext loadTrustContext(Path caFile) {
    try {
      return Pem.clientContext(caFile);
    } catch (IOException e) {
      throw invalidCaFile(caFile, Failures.describe(e));
    }
  }

  private static CommandFailure invalidCaFile(Path caFile, String reason) {
    return CommandFailure.usage(
        "--ca: expected a PEM file with certificates: " + caFile + ": " + reason, "");
  }
}
