package dev.flotilla.launcher.options;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ProcessCredentials;
import dev.flotilla.tls.CertificateFiles;
import dev.flotilla.tls.Credentials;
import dev.flotilla.tls.Pem;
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
  private @Nullable Path file;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      defaultValue = "${env:FLOTILLA_CERT}",
      description =
          "Your certificate, with the key beside it (NAME.crt and NAME.key). Default: FLOTILLA_CERT if set, else admin.crt of the data directory's cluster.")
  private @Nullable Path certificate;

  private final List<Credentials> loaded = new CopyOnWriteArrayList<>();

  /**
   * Returns the certificate files to use, or empty if there is no client certificate.
   *
   * @param defaults the files of the cluster in the data directory
   */
  public Optional<CertificateFiles> files(Optional<CertificateFiles> defaults) {
    Path own = given(certificate);
    Path authorities = given(file);
    if (own == null) {
      return authorities == null ? defaults : Optional.empty();
    }
    if (authorities == null) {
      authorities =
          defaults.map(CertificateFiles::authorities).orElse(own.resolveSibling("ca.crt"));
    }
    String name = String.valueOf(own.getFileName()).replaceFirst("\\.[^.]*$", "");
    return Optional.of(
        new CertificateFiles(
            authorities,
            own,
            own.resolveSibling(name + ".key"),
            authorities.resolveSibling("ca.crl")));
  }

  /**
   * Validates and returns the file of {@code --ca}, if the option is set.
   *
   * @throws CommandFailure if the file is missing or invalid
   */
  public Optional<Path> authorities() {
    Optional<Path> authorities = Optional.ofNullable(given(file));
    authorities.ifPresent(TlsOptions::trusting);
    return authorities;
  }

  private static @Nullable Path given(@Nullable Path path) {
    return path == null || path.toString().isEmpty() ? null : path;
  }

  /**
   * Returns the TLS context, or null to use the system's trust store.
   *
   * @param defaults the files of the cluster in the data directory
   * @throws CommandFailure if a file is missing or invalid
   */
  @SuppressWarnings("resource") // The credentials watch their files until the command exits.
  public @Nullable SSLContext context(Optional<CertificateFiles> defaults) {
    Optional<CertificateFiles> files = files(defaults);
    if (files.isEmpty()) {
      Path authorities = given(file);
      return authorities == null ? null : trusting(authorities);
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
    Path authorities = given(file);
    if (authorities == null) {
      return null;
    }
    try {
      return GrpcSslContexts.forClient().trustManager(Pem.certificates(authorities)).build();
    } catch (IOException | IllegalArgumentException e) {
      throw unusable(authorities, e.toString());
    }
  }

  /**
   * Stops watching the certificate files for changes. Needed only if the process outlives the
   * command.
   */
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
          "There is no usable certificate: " + e.getMessage() + ".",
          Pem.isDenied(e)
              ? ProcessCredentials.deniedAdvice()
              : "Make one with: flotilla cert create");
    }
  }

  private static SSLContext trusting(Path file) {
    try {
      return Pem.trusting(file);
    } catch (IOException e) {
      throw unusable(file, e.toString());
    }
  }

  private static CommandFailure unusable(Path file, String why) {
    return CommandFailure.usage(
        "--ca: expected a PEM file with certificates: " + file + ": " + why, "");
  }
}
