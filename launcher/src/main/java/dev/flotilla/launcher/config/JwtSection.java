package dev.flotilla.launcher.config;

import dev.flotilla.balancer.access.JwtOptions;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * {@code balancer.jwt} of the cluster file.
 *
 * @param keys path or HTTPS URL of the issuer's JWK set
 * @param rolesClaim null = {@code roles}
 */
public record JwtSection(String issuer, String audience, String keys, @Nullable String rolesClaim) {
  static JwtSection of(JwtOptions options, Path base) {
    URI keys = options.keys();
    String pathOrUrl =
        "file".equals(keys.getScheme())
            ? ClusterDocument.relative(base, Path.of(keys))
            : keys.toString();
    return new JwtSection(options.issuer(), options.audience(), pathOrUrl, options.rolesClaim());
  }

  JwtOptions toOptions(Path base, SettingOrigins origins) {
    return new JwtOptions(
        issuer, audience, jwksUri(base, origins), rolesClaim == null ? "roles" : rolesClaim);
  }

  /** Rejects plain HTTP, because an attacker on the network could substitute the keys. */
  private URI jwksUri(Path base, SettingOrigins origins) {
    ConfigException invalid =
        origins.error(
            "balancer.jwt.keys", "expected a file or an https:// URL, found \"" + keys + "\"");
    boolean isUrl = keys.contains("://");
    if (isUrl && !keys.startsWith("https://")) {
      throw invalid;
    }
    try {
      return isUrl ? URI.create(keys) : base.resolve(keys).normalize().toUri();
    } catch (IllegalArgumentException e) {
      throw invalid;
    }
  }
}
