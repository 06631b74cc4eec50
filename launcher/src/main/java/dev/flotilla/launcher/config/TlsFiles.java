package dev.flotilla.launcher.config;

import dev.flotilla.launcher.config.ClusterConfig.Tls;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The section {@code tls} of the cluster file. Relative paths start at the file's folder. */
public record TlsFiles(
    @Nullable String directory,
    @Nullable String ca,
    @Nullable String certificate,
    @Nullable String key,
    @Nullable String crl) {

  /** Keeps only the directory, which is all that {@code flotilla up} configures. */
  static @Nullable TlsFiles of(ClusterConfig config) {
    Tls tls = config.security().tls();
    return tls == null
        ? null
        : new TlsFiles(
            config.directory().relativize(tls.directory()).toString(), null, null, null, null);
  }

  Tls toConfig(Path base) {
    Path folder = base.resolve(directory == null ? Tls.DIRECTORY : directory).normalize();
    Tls defaults = Tls.in(folder);
    return new Tls(
        folder,
        ca == null ? defaults.authorities() : base.resolve(ca).normalize(),
        certificate == null ? null : base.resolve(certificate).normalize(),
        key == null ? null : base.resolve(key).normalize(),
        crl == null ? defaults.revoked() : base.resolve(crl).normalize());
  }
}
