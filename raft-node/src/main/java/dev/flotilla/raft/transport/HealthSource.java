package dev.flotilla.raft.transport;

import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import java.util.Optional;

/**
 * What the program around a node measures of its health. Called on the network's threads; must not
 * block.
 */
public interface HealthSource {
  HealthSource NONE = new HealthSource() {};

  /** For the node's status. */
  default Optional<HealthReport> report() {
    return Optional.empty();
  }

  /**
   * A balancer's heartbeat has arrived.
   *
   * @param caller the same for all heartbeats of one call
   */
  default void heard(long caller, BalancerReport report) {}

  /** Requests have arrived from a client that passes no balancer. */
  default void heardDirectly(RequestBatch batch) {}
}
