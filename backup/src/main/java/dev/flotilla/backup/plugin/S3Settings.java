package dev.flotilla.backup.plugin;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * A place in S3 and how to reach it. Nothing is looked up: the SDK's own search for a region or for
 * credentials would ask the cloud's metadata address.
 *
 * @param prefix empty, or ends with {@code /}
 * @param endpoint of a server other than Amazon's
 * @param pathStyle whether the bucket is part of the path instead of the host name
 * @param sse null to leave it to the bucket how it encrypts new objects
 */
public record S3Settings(
    String bucket,
    String prefix,
    String region,
    @Nullable URI endpoint,
    boolean pathStyle,
    Login login,
    Route route,
    @Nullable ServerSideEncryption sse) {

  public S3Settings(
      String bucket,
      String prefix,
      String region,
      @Nullable URI endpoint,
      boolean pathStyle,
      Login login) {
    this(bucket, prefix, region, endpoint, pathStyle, login, new Route("", "", "", ""), null);
  }

  public S3Settings(
      String bucket,
      String prefix,
      String region,
      @Nullable URI endpoint,
      boolean pathStyle,
      Login login,
      Route route) {
    this(bucket, prefix, region, endpoint, pathStyle, login, route, null);
  }

  /**
   * What each upload asks of the server, because a policy may deny those that ask for nothing.
   *
   * @param kmsKey null for the server's default key
   */
  public record ServerSideEncryption(String algorithm, @Nullable String kmsKey) {}

  /**
   * What lies between the command and the server. Each part may be empty.
   *
   * @param authorities the file of the certificates to trust
   * @param noProxy the hosts that are reached directly
   */
  public record Route(String authorities, String httpProxy, String httpsProxy, String noProxy) {
    /** A proxy's URL may have a password. */
    @Override
    public String toString() {
      return "Route[" + authorities + "]";
    }
  }

  /** Another prefix of the same bucket. */
  public S3Settings withPrefix(String other) {
    return new S3Settings(bucket, other, region, endpoint, pathStyle, login, route, sse);
  }

  public S3Settings withSse(@Nullable ServerSideEncryption other) {
    return new S3Settings(bucket, prefix, region, endpoint, pathStyle, login, route, other);
  }

  /** Where the credentials come from. */
  public sealed interface Login {}

  /** Fixed credentials; the token is that of a temporary session. */
  public record AccessKey(String id, String secret, @Nullable String token) implements Login {
    @Override
    public String toString() {
      return "AccessKey[" + id + "]";
    }
  }

  /**
   * A role that a token service grants for a token, such as that of a pod's service account.
   *
   * @param endpoint of a token service other than Amazon's
   */
  public record WebIdentity(String role, String session, String tokenFile, @Nullable URI endpoint)
      implements Login {}

  /** Credentials that the platform hands out and renews. */
  public enum Role implements Login {
    INSTANCE,
    CONTAINER
  }

  public String location() {
    return "s3://"
        + bucket
        + (prefix.isEmpty() ? "" : "/" + prefix.substring(0, prefix.length() - 1));
  }
}
