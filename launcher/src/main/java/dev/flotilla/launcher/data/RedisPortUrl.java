package dev.flotilla.launcher.data;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.server.config.ClusterConfig;
import java.util.Optional;

/** Finds the cluster's port for Redis's clients. */
final class RedisPortUrl {
  private RedisPortUrl() {}

  /**
   * @param option the one that names the port where the cluster does not
   */
  static String of(ClusterOption cluster, String option) {
    if (cluster.balancer().isPresent()) {
      throw CommandFailure.usage(
          "A balancer's URL does not tell its Redis port.",
          "Add " + option + " redis://HOST:PORT.");
    }
    ClusterConfig config = cluster.config();
    ClusterConfig.Endpoint named = config.balancer().redis();
    // The port that flotilla up opens by itself is not in the cluster file.
    Optional<ProcessFile> running =
        cluster.file().isPresent() ? Optional.empty() : ProcessFile.read(cluster.directory());
    Object address =
        running.isPresent()
            ? running.get().balancer().redis()
            : named == null ? null : named.advertise();
    if (address == null) {
      throw CommandFailure.failed(
          "This cluster has no port for Redis's clients.", "The setting balancer.redis opens it.");
    }
    return (config.security().tls() == null ? "redis://" : "rediss://") + address;
  }
}
