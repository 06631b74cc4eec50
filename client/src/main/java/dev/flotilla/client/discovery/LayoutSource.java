package dev.flotilla.client.discovery;

import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A node or balancer that can be queried for the cluster's layout (the groups, their members and
 * the owner of each slot).
 */
public interface LayoutSource {
  /**
   * Fetches the layout without retrying. The future fails with a {@link DiscoveryException} if no
   * valid response arrives in time.
   */
  CompletableFuture<ClusterLayout> fetch(Duration timeout);
}
