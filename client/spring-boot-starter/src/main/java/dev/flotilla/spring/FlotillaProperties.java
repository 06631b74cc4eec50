package dev.flotilla.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code flotilla.*}.
 *
 * @param addresses nodes ({@code host:port}) or balancers ({@code http://host:port})
 * @param clusterId null = any cluster
 * @param timeout of a request, retries included
 * @param connectTimeout how long the application's start waits for the cluster
 * @param healthTimeout how long a health check waits for a group
 * @param cacheTtl how long an entry of a cache lives
 * @param tls null = plain text
 */
@ConfigurationProperties("flotilla")
public record FlotillaProperties(
    @DefaultValue("127.0.0.1:7001") List<String> addresses,
    @Nullable String clusterId,
    @DefaultValue("5s") Duration timeout,
    @DefaultValue("10s") Duration connectTimeout,
    @DefaultValue("1s") Duration healthTimeout,
    @DefaultValue("1h") Duration cacheTtl,
    @Nullable Certificates tls) {

  /** PEM files, as {@code flotilla cert create client/NAME} writes them. */
  public record Certificates(Path ca, Path certificate, Path key) {
    public Certificates {
      if (ca == null || certificate == null || key == null) {
        throw new IllegalArgumentException("flotilla.tls needs all of ca, certificate and key");
      }
    }
  }
}
