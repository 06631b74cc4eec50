package dev.flotilla.client.discovery;

import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A node or balancer that can be queried for the cluster's layout. */
public interface LayoutSource {
  /** Does not retry. Fails with a {@link DiscoveryException} without a valid, timely response. */
  CompletableFuture<ClusterLayout> fetch(Duration timeout);
}
