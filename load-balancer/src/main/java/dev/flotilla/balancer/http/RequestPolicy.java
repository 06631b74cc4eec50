package dev.flotilla.balancer.http;

import dev.flotilla.balancer.access.Level;

/** What the gate demands of a request before its body is read. */
public interface RequestPolicy {

  /** The level that a caller needs. With {@link Level#USER}, keys are checked per operation. */
  Level level();

  /**
   * Whether the request counts as an operation. Operators' requests count as queries, so that they
   * work under overload.
   */
  boolean admitted();

  /** A larger body is refused with 413; with 0, a body is ignored. */
  int maxBodyBytes();
}
