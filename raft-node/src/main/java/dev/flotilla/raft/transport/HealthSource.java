package dev.flotilla.raft.transport;

import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import java.util.Optional;

/**
 * The health monitoring hooks of the application that embeds a Raft node. The methods are called on
 * the network threads, and must not block.
 */
public interface HealthSource {
  HealthSource NONE = new HealthSource() {};

  /** Returns the health report to include in the node's status. */
  default Optional<HealthReport> report() {
    return Optional.empty();
  }

  /** Handles a balancer's heartbeat. All heartbeats of one gRPC stream have the same id. */
  default void onBalancerHeartbeat(long streamId, BalancerReport report) {}

  /** Observes requests from a client that bypasses the balancers. */
  default void onDirectRequests(RequestBatch batch) {}
}
