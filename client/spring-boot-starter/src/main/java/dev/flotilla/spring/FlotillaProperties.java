package dev.flotilla.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code flotilla.*} configuration properties.
 *
 * @param addresses Addresses of nodes (host:port) or balancers (http://host:port).
 * @param clusterId The id of the cluster. If it is set, the client refuses any other cluster.
 * @param timeout How long a request may take, retries included.
 * @param connectTimeout How long the application waits for the cluster at startup.
 * @param healthTimeout How long a health check waits for a group.
 * @param cacheTtl The default TTL of cache entries.
 * @param tls The TLS certificates. Without them, connections to nodes are plaintext.
 * @param token The token to log in with. The client then connects to balancers only.
 * @param tokenFile A file with the token to log in with. Changes to the file are picked up.
 * @param secretFile A file with the cluster's secret, which gives all keys. Nodes without TLS
 *     require it of a client without a token while access control is on.
 * @param throughBalancers Whether the client connects to balancers only, even without a token.
 * @param keyPrefix The prefix of all cache and session keys, such as shop/.
 * @param cacheTtls The TTL of cache entries, by cache name.
 * @param session The settings for Spring Session.
 */
@ConfigurationProperties(prefix = "flotilla", ignoreUnknownFields = false)
public record FlotillaProperties(
    @DefaultValue("127.0.0.1:7001") List<String> addresses,
    @Nullable String clusterId,
    @DefaultValue("5s") Duration timeout,
    @DefaultValue("10s") Duration connectTimeout,
    @DefaultValue("1s") Duration healthTimeout,
    @DefaultValue("1h") Duration cacheTtl,
    @Nullable Certificates tls,
    @Nullable String token,
    @Nullable Path tokenFile,
    @Nullable Path secretFile,
    @DefaultValue("false") boolean throughBalancers,
    @DefaultValue("") String keyPrefix,
    @DefaultValue Map<String, Duration> cacheTtls,
    @DefaultValue Sessions session) {

  @ConstructorBinding
  public FlotillaProperties {
    cacheTtls = Map.copyOf(cacheTtls);
    cacheTtls.forEach((name, time) -> {
      if (time.toMillis() < 1) {
        throw new IllegalArgumentException("flotilla.cache-ttls." + name + " must be positive");
      }
    });
  }

  /** Creates properties without a token, a key prefix or per-cache TTLs. */
  public FlotillaProperties(
      List<String> addresses,
      @Nullable String clusterId,
      Duration timeout,
      Duration connectTimeout,
      Duration healthTimeout,
      Duration cacheTtl,
      @Nullable Certificates tls) {
    this(
        addresses,
        clusterId,
        timeout,
        connectTimeout,
        healthTimeout,
        cacheTtl,
        tls,
        null,
        null,
        null,
        /* throughBalancers= */ false,
        "",
        Map.of(),
        new Sessions(/* enabled= */ true));
  }

  /** Returns a description that omits the token. */
  @Override
  public String toString() {
    return "FlotillaProperties[addresses=" + addresses + ", keyPrefix=" + keyPrefix + "]";
  }

  /**
   * PEM files, as {@code flotilla cert create} writes them.
   *
   * @param ca The certificate authorities to trust. A client with a token needs only this file.
   * @param certificate The certificate of this application.
   * @param key The private key of the certificate.
   */
  public record Certificates(Path ca, @Nullable Path certificate, @Nullable Path key) {
    public Certificates {
      if (ca == null || (certificate == null) != (key == null)) {
        throw new IllegalArgumentException(
            "flotilla.tls needs ca alone, or all of ca, certificate and key");
      }
    }
  }

  /**
   * The {@code flotilla.session.*} configuration properties.
   *
   * @param enabled Whether HTTP sessions are stored in Flotilla if Spring Session is on the class
   *     path.
   */
  public record Sessions(@DefaultValue("true") boolean enabled) {}
}
