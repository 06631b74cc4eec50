package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.LinkHeartbeat;
import java.util.concurrent.CompletableFuture;

/** Carries heartbeats to nodes, each node's on a connection that nothing else uses. */
public interface HeartbeatCalls {
  /**
   * Connects if necessary. At most one heartbeat is on its way to an address.
   *
   * @return completes on any thread when the node answers, with whether TCP has had to send
   *     something again. Fails or never completes when it does not answer
   */
  CompletableFuture<Boolean> send(String address, LinkHeartbeat heartbeat);

  /** Closes the connection, if there is one. */
  void disconnect(String address);
}
