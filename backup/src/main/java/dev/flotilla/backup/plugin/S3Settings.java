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
 */
public record S3Settings(
    String bucket,
    String prefix,
    String region,
    @Nullable URI endpoint,
    boolean pathStyle,
    Login login) {

  /** Where the credentials come from. */
  public sealed interface Login {}

  /** Fixed credentials; the token is that of a temporary session. */
  public record AccessKey(String id, String secret, @Nullable String token) implements Login {
    @Override
    public String toString() {
      return "AccessKey[" + id + "]";
    }
  }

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
