package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.common.net.LocalHost;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The connection from a {@code flotilla backup} process to the cluster's nodes. */
final class AgentConnection implements AutoCloseable {
  private static final Duration LEASE_POLL_INTERVAL = Duration.ofMillis(500);

  private final @Nullable Credentials credentials;
  private final Network network;
  private final GrpcClusterSource source;

  /** Connects with the {@code backup} certificate, or with {@code admin} if that is missing. */
  AgentConnection(ClusterOption cluster) {
    ClusterConfig config = cluster.config();
    ClusterConfig.Tls tls = config.security().tls();
    boolean asAdmin =
        tls != null
            && Files.notExists(tls.files(ProcessCredentials.BACKUP).certificate())
            && Files.exists(tls.files(ProcessCredentials.ADMIN).certificate());
    credentials =
        ProcessCredentials.load(
            config, asAdmin ? ProcessCredentials.ADMIN : ProcessCredentials.BACKUP);
    network = new Network(1).with(credentials).withSecret(ProcessCredentials.secret(config));
    source = new GrpcClusterSource(config.clusterId(), config.grpcAddresses().values(), network);
  }

  GrpcClusterSource source() {
    return source;
  }

  /**
   * Opens a session for writing to a target. If another writer holds the target's lease, retries
   * long enough for the lease of a killed writer to expire.
   */
  WriterSession openWriterSession(Archive archive, String command, Terminal terminal)
      throws IOException, InterruptedException {
    String writer =
        "flotilla backup %s (pid %d on %s)"
            .formatted(
                command, ProcessHandle.current().pid(), LocalHost.name().orElse("an unknown host"));
    long deadline = System.nanoTime() + WriterSession.LEASE_TTL.plusSeconds(2).toNanos();
    for (boolean first = true; ; first = false) {
      try {
        // A copy of a target still names the original's lease, but needs a separate one. The
        // predicate detects a copy by comparing the stored location with the actual one.
        WriterSession session =
            WriterSession.open(
                source,
                archive,
                writer,
                new SystemClock(),
                other -> TargetLocations.areDistinct(archive.store().canonicalLocation(), other));
        // The target has cuts that the cluster does not know, so the cluster's disks were rolled
        // back. Backups continue in a new generation.
        if (session.wasRolledBack()) {
          terminal.printErr(
              "The target has cuts that this cluster does not know, as after its folders were put"
                  + " back from a copy. Its backups now go to the generation "
                  + session.generation()
                  + ".");
        }
        return session;
      } catch (SourceException e) {
        if (e.reason() != SourceException.Reason.LEASE_TAKEN || System.nanoTime() - deadline > 0) {
          throw e;
        }
        if (first) {
          terminal.progress("waiting for another writer's lease to end");
        }
        Thread.sleep(LEASE_POLL_INTERVAL);
      }
    }
  }

  @Override
  public void close() {
    source.close();
    network.close();
    if (credentials != null) {
      credentials.close();
    }
  }
}
