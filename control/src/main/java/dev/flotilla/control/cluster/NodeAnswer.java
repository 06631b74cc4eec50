package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.NodeStatus;

/** Result of a status request to a node. */
public sealed interface NodeAnswer {

  record Answered(NodeStatus status) implements NodeAnswer {}

  /**
   * The node did not answer in time.
   *
   * @param reason a few words, such as {@code does not answer}
   */
  record Unreachable(String reason) implements NodeAnswer {}
}
