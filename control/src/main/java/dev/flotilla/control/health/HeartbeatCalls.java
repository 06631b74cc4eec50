package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.LinkHeartbeat;
import java.util.concurrent.CompletableFuture;

/** The transport for health-monitoring heartbeats, with a dedicated connection to each node. */
public interface HeartbeatCalls {
  /**
   * Sends a heartbeat, connecting first if necessary. At most one heartbeat per address may be in
   * flight.
   *
   * @return a future that completes, on any thread, with whether TCP had to retransmit. If the node
   *     does not respond, the future fails or never completes
   */
  CompletableFuture<Boolean> send(String address, LinkHeartbeat heartbeat);

  /** Closes the connection, if there is one. */
  void disconnect(String address);
}
