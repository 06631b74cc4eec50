package dev.flotilla.backup.plugin;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * An S3 backup location and its connection settings. All settings are explicit, because the SDK's
 * default lookup of a region or credentials would query the cloud's metadata service.
 *
 * @param prefix the key prefix, which is empty or ends with {@code /}
 * @param endpoint the URL of an S3-compatible server, or null for AWS
 * @param pathStyle whether the bucket is part of the path instead of the host name
 * @param sse the server-side encryption of new objects, or null for the bucket's default
 */
public record S3Settings(
    String bucket,
    String prefix,
    String region,
    @Nullable URI endpoint,
    boolean pathStyle,
    Credentials credentials,
    NetworkSettings networkOptions,
    @Nullable ServerSideEncryption sse) {

  /** Creates settings without a CA bundle, proxies or server-side encryption. */
  public S3Settings(
      String bucket,
      String prefix,
      String region,
      @Nullable URI endpoint,
      boolean pathStyle,
      Credentials credentials) {
    this(
        bucket,
        prefix,
        region,
        endpoint,
        pathStyle,
        credentials,
        new NetworkSettings("", "", "", ""),
        null);
  }

  public S3Settings(
      String bucket,
      String prefix,
      String region,
      @Nullable URI endpoint,
      boolean pathStyle,
      Credentials credentials,
      NetworkSettings networkOptions) {
    this(bucket, prefix, region, endpoint, pathStyle, credentials, networkOptions, null);
  }

  /**
   * The server-side encryption that each upload requests. A bucket policy may deny uploads that
   * request none.
   *
   * @param kmsKey the KMS key, or null for the server's default key
   */
  public record ServerSideEncryption(String algorithm, @Nullable String kmsKey) {}

  /**
   * The TLS trust and proxy settings for reaching the server. Each component may be empty.
   *
   * @param caBundle the path of a file with the CA certificates to trust
   * @param noProxy the hosts that are reached directly
   */
  public record NetworkSettings(
      String caBundle, String httpProxy, String httpsProxy, String noProxy) {
    /** Omits the proxy URLs, which may contain passwords. */
    @Override
    public String toString() {
      return "NetworkSettings[" + caBundle + "]";
    }
  }

  public S3Settings withPrefix(String other) {
    return new S3Settings(
        bucket, other, region, endpoint, pathStyle, credentials, networkOptions, sse);
  }

  public S3Settings withSse(@Nullable ServerSideEncryption other) {
    return new S3Settings(
        bucket, prefix, region, endpoint, pathStyle, credentials, networkOptions, other);
  }

  public sealed interface Credentials {}

  /** Static credentials, with a session token if they are temporary. */
  public record AccessKey(String id, String secret, @Nullable String token) implements Credentials {
    @Override
    public String toString() {
      return "AccessKey[" + id + "]";
    }
  }

  /**
   * A role that is assumed through STS with a web identity token, such as a pod's service account
   * token.
   *
   * @param endpoint the URL of an STS-compatible service, or null for AWS
   */
  public record WebIdentity(String role, String session, String tokenFile, @Nullable URI endpoint)
      implements Credentials {}

  /** The credentials of an instance profile or container role, which the platform renews. */
  public enum Role implements Credentials {
    INSTANCE,
    CONTAINER
  }

  public String location() {
    return "s3://"
        + bucket
        + (prefix.isEmpty() ? "" : "/" + prefix.substring(0, prefix.length() - 1));
  }
}
