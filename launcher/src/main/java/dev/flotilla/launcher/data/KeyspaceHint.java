package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;

/** Provides a hint for a key that the sharded keyspace lacks but the etcd keyspace has. */
final class KeyspaceHint {
  /** The command already has its result, so a leaderless etcd keyspace must not delay it. */
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private KeyspaceHint() {}

  /** Returns the hint if an etcd keyspace has the key and the user may read it there. */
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
