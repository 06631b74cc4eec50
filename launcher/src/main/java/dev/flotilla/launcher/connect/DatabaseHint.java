package dev.flotilla.launcher.connect;

import dev.flotilla.launcher.exit.CommandFailure;
import java.time.Duration;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Provides a hint for a user who typed a Redis key name without its database prefix. Keys written
 * through the Redis API are stored under {@code redis/N/}, where N is the database number.
 */
public final class DatabaseHint {
  public static final String TEXT = "The keys of Redis's database 0 begin with redis/0/.";
  public static final String NO_KEY = "no key has this prefix. " + TEXT;

  private static final String REDIS_PREFIX = "redis/";

  /** The command already has its result, so a leaderless group must not delay it for a hint. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private DatabaseHint() {}

  public static boolean lacksRedisPrefix(String name) {
    return !name.isEmpty() && !name.startsWith(REDIS_PREFIX);
  }

  /** Returns the hint for a missing key, unless it has the prefix or there are no Redis keys. */
  public static Optional<String> ofKey(HttpApi balancer, String key) {
    return lacksRedisPrefix(key) && hasKeys(balancer, REDIS_PREFIX).orElse(false)
        ? Optional.of(TEXT)
        : Optional.empty();
  }

  /** Returns the hint for a prefix outside {@code redis/}, but only if certainly no key matches. */
  public static Optional<String> ofPrefix(HttpApi balancer, String prefix) {
    return lacksRedisPrefix(prefix) && !hasKeys(balancer, prefix).orElse(true)
        ? Optional.of(NO_KEY)
        : Optional.empty();
  }

  /** Returns whether any key has the prefix, or empty if a single request is inconclusive. */
  private static Optional<Boolean> hasKeys(HttpApi balancer, String prefix) {
    JsonNode page;
    try {
      page =
          balancer
              .withMaxTimeout(TIMEOUT)
              .get("/v1/kv" + HttpApi.query("prefix", prefix, "limit", 1));
    } catch (CommandFailure e) {
      return Optional.empty();
    }
    if (!page.path("keys").isEmpty()) {
      return Optional.of(true);
    }
    return page.path("cursor").asString("").isEmpty() ? Optional.of(false) : Optional.empty();
  }
}
