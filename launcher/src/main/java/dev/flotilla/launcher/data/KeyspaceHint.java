package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;

/**
 * Provides a hint for a user whose key was not found in the main, sharded keyspace, but exists in
 * the separate keyspace of the etcd API.
 */
final class KeyspaceHint {
  /**
   * The timeout of the lookup. The command already has its result, and must not be delayed by a
   * leaderless etcd keyspace.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private KeyspaceHint() {}

  /**
   * Returns the hint if the key exists in the etcd keyspace. Returns empty if it does not, if the
   * cluster has no etcd keyspace, or if the user may not read the key there.
   */
  static Optional<String> of(HttpApi balancer, String key) {
    String first;
    try {
      // A key sorts before all longer keys that begin with it, so the first match is sufficient.
      first =
          balancer
              .withMaxTimeout(TIMEOUT)
              .get("/api/keyspace/keys" + HttpApi.query("prefix", key, "limit", 1))
              .at("/keys/0/keyBase64")
              .asString("");
    } catch (CommandFailure e) {
      return Optional.empty();
    }
    return first.equals(Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)))
        ? Optional.of("The separate keyspace of etcd's clients has one; read it with etcdctl get.")
        : Optional.empty();
  }
}
