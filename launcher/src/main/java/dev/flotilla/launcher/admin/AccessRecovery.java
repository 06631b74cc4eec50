package dev.flotilla.launcher.admin;

import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.ClusterAccess;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.layout.FileLayout;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.CompletionException;

/**
 * Gives the user {@code root} a token without having one. It writes to {@code meta} through the
 * nodes, which check certificates but no tokens, so it opens nothing that was closed.
 */
final class AccessRecovery {
  private AccessRecovery() {}

  /** Returns the new token. Other users, roles and tokens stay. */
  static String newRootToken(ClusterConnection cluster) {
    Path file = cluster.config().balancer().access();
    if (file != null) {
      throw CommandFailure.failed(
          "The users of this cluster are in " + file + ".",
          "Add the hash of a new token there; see docs/operate/access.md.");
    }
    String token = Tokens.create(new SecureRandom());
    try (MetaConnection meta =
            new MetaConnection(FileLayout.of(cluster.config()), cluster.network());
        ClusterAccess access = new ClusterAccess(meta.store())) {
      access.change(AccessChanges.enableWith(Tokens.hash(token))).join();
    } catch (CompletionException e) {
      throw CommandFailure.noQuorum(
          "The new token was not confirmed: "
              + (e.getCause() == null ? e : e.getCause()).getMessage(),
          "See flotilla status. The command is safe to repeat.");
    }
    return token;
  }
}
