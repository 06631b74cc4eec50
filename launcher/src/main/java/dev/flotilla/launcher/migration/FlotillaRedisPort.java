package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisTls;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The Redis API of this Flotilla cluster, as one side of a migration from or to a Redis server.
 *
 * @param tls supplies the TLS context, or null to trust the system's certificate authorities;
 *     called only for a {@code rediss} URL
 */
public record FlotillaRedisPort(
    String url, Supplier<@Nullable SSLContext> tls, @Nullable String token) {
  /** Returns whether a server's INFO reply has the field that identifies Flotilla. */
  static boolean isFlotilla(Map<String, String> info) {
    return info.containsKey("flotilla_version");
  }

  /** Creates an endpoint. Error messages name {@code option} as the source of the URL. */
  RedisEndpoint endpoint(String option) {
    RedisAddress address = RedisAddress.parse(option, url);
    if (address.database() != null) {
      throw CommandFailure.usage(option + " takes no database.", "Each database keeps its number.");
    }
    return new RedisEndpoint(
        address.password() == null ? address.withLogin("default", token) : address,
        new RedisTls(address.tls() ? tls.get() : null, null, /* verifiesHostname= */ true));
  }

  /**
   * Fails unless the server is Flotilla. Both sides of a migration usually use port 6379, and a
   * mix-up must never cause writes to the wrong side.
   */
  static void requireFlotilla(RedisEndpoint port, String option) {
    if (!isFlotilla(port.info())) {
      throw CommandFailure.failed(
          port + " is not a Redis port of Flotilla.",
          "Name this cluster's port with " + option + ".");
    }
  }
}
