package dev.flotilla.launcher.data;

import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;

/** Determines the URL of the cluster's Redis API. */
final class RedisPortUrl {
  private RedisPortUrl() {}

  /** Returns a live balancer's Redis URL, or suggests {@code option} for specifying one. */
  static String of(ClientOptions options, String option) {
    if (options.cluster().balancer().isPresent()) {
      throw CommandFailure.usage(
          "A balancer's URL does not tell its Redis port.",
          "Add " + option + " redis://HOST:PORT.");
    }
    ClusterConfig config = options.cluster().config();
    String address = options.addressOf(BalancerSummary::redis).orElse(null);
    if (address == null) {
      throw CommandFailure.failed(
          "This cluster has no port for Redis's clients.", "The setting balancer.redis opens it.");
    }
    return (config.security().tls() == null ? "redis://" : "rediss://") + address;
  }
}
