package dev.flotilla.launcher.connect;

import dev.flotilla.launcher.exit.CommandFailure;
import java.time.Duration;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Tells a user who gave a name as Redis's clients know it that its database is missing. */
public final class DatabaseHint {
  public static final String TEXT = "The keys of Redis's database 0 begin with redis/0/.";
  public static final String NO_KEY = "no key has this prefix. " + TEXT;

  private static final String ROOT = "redis/";

  /** The command has its answer already, so a group without a leader must not hold it up. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private DatabaseHint() {}

  public static boolean lacksDatabase(String name) {
    return !name.isEmpty() && !name.startsWith(ROOT);
  }

  /** For a key that is absent. Empty if the cluster has no keys of Redis. */
  public static Optional<String> ofKey(HttpApi balancer, String key) {
    return lacksDatabase(key) && hasKeys(balancer, ROOT).orElse(false)
        ? Optional.of(TEXT)
        : Optional.empty();
  }

  /** Empty unless it is certain that no key has the prefix. */
  public static Optional<String> ofPrefix(HttpApi balancer, String prefix) {
    return lacksDatabase(prefix) && !hasKeys(balancer, prefix).orElse(true)
        ? Optional.of(NO_KEY)
        : Optional.empty();
  }

  /** Empty if one request does not tell. */
  private static Optional<Boolean> hasKeys(HttpApi balancer, String prefix) {
    JsonNode page;
    try {
      page = balancer.within(PATIENCE).get("/v1/kv" + HttpApi.query("prefix", prefix, "limit", 1));
    } catch (CommandFailure e) {
      return Optional.empty();
    }
    if (!page.path("keys").isEmpty()) {
      return Optional.of(true);
    }
    return page.path("cursor").asString("").isEmpty() ? Optional.of(false) : Optional.empty();
  }
}
