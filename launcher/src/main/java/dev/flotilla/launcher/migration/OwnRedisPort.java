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
 * This cluster's port for Redis's clients.
 *
 * @param tls is asked only for a rediss URL; null = the system's authorities are trusted
 */
public record OwnRedisPort(String url, Supplier<@Nullable SSLContext> tls, @Nullable String token) {
  /** Whether a server's INFO has the field that only this product has. */
  static boolean isFlotilla(Map<String, String> info) {
    return info.containsKey("flotilla_version");
  }

  /**
   * @param option the one that has named the port
   */
  RedisEndpoint endpoint(String option) {
    RedisAddress address = RedisAddress.parse(option, url);
    if (address.database() != null) {
      throw CommandFailure.usage(option + " takes no database.", "Each database keeps its number.");
    }
    return new RedisEndpoint(
        address.password() == null ? address.withLogin("default", token) : address,
        new RedisTls(address.tls() ? tls.get() : null, null, true));
  }

  /** Both sides usually have the port 6379, and the wrong one must never be written. */
  static void check(RedisEndpoint port, String option) {
    if (!isFlotilla(port.info())) {
      throw CommandFailure.failed(
          port + " is not a Redis port of Flotilla.",
          "Name this cluster's port with " + option + ".");
    }
  }
}
