package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.NodeStatus;

/** The result of a status request to a node. */
public sealed interface NodeAnswer {
  /** The reason for a connection that was refused or broke. */
  String DOWN = "down";

  String TIMED_OUT = "does not answer";

  record Answered(NodeStatus status) implements NodeAnswer {}

  /** The node did not respond in time. The reason is a text such as {@code does not answer}. */
  record Unreachable(String reason) implements NodeAnswer {}
}
