package dev.flotilla.launcher.admin;

import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.ClusterAccess;
import dev.flotilla.balancer.access.NodeGuard;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.control.secret.SecretException;
import dev.flotilla.control.secret.SecretRequirement;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.layout.FileLayout;
import io.grpc.Deadline;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Issues a new token for the user {@code root} when all existing tokens are lost. The token's hash
 * is written to the metadata group directly through the nodes, which check a certificate or the
 * cluster's secret, but no token. Anyone whom the nodes allow this write can already change all
 * users and roles, so recovery grants no additional access.
 */
final class AccessRecovery {
  private static final long RECORD_SECONDS = 5;

  private AccessRecovery() {}

  /** Enables access control, and adds and returns a token for {@code root}. Removes nothing. */
  static String newRootToken(ClusterConnection cluster, Consumer<String> onWarning) {
    Path file = cluster.config().balancer().access();
    if (file != null) {
      throw CommandFailure.failed(
          "The users of this cluster are in " + file + ".",
          "Add the hash of a new token there; see docs/operate/access.md.");
    }
    cluster.requireSecret();
    if (!recordAtNodes(cluster)) {
      onWarning.accept("warning: no node has added this recovery to its audit log");
    }
    String token = Tokens.create(new SecureRandom());
    try (MetaConnection meta =
            new MetaConnection(FileLayout.of(cluster.config()), cluster.network());
        ClusterAccess access = new ClusterAccess(meta.store())) {
      SecretRequirement nodes = new SecretRequirement(meta.store(), cluster.secretServers());
      new NodeGuard(access, nodes, /* fromFile= */ false)
          .change(AccessChanges.enableWithRootToken(Tokens.hash(token)))
          .join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof SecretException refused) {
        throw CommandFailure.failed("Access is not enabled.", String.valueOf(refused.getMessage()));
      }
      throw CommandFailure.noQuorum(
          "The new token was not confirmed: "
              + (e.getCause() == null ? e : e.getCause()).getMessage(),
          "See flotilla status. The command is safe to repeat.");
    }
    return token;
  }

  /** No balancer sees the change, so the nodes log it. Returns whether any has done so. */
  private static boolean recordAtNodes(ClusterConnection cluster) {
    Deadline deadline = Deadline.after(RECORD_SECONDS, TimeUnit.SECONDS);
    List<CompletableFuture<Boolean>> calls =
        cluster.config().nodes().stream()
            .map(node -> cluster.admin().recordAccessRecovery(node.grpcAddress(), deadline))
            .toList();
    return calls.stream().filter(CompletableFuture::join).count() > 0;
  }
}
