package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;

/** Tells a user who looks for a sharded key that etcd's clients have one of that name. */
final class KeyspaceHint {
  /** The answer is known already, so an etcd keyspace without a leader must not hold it up. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private KeyspaceHint() {}

  /** Empty also if the cluster has no etcd keyspace, or the caller may not read the key there. */
  static Optional<String> of(HttpApi balancer, String key) {
    String first;
    try {
      // A key sorts before all others that begin with it.
      first =
          balancer
              .within(PATIENCE)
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
