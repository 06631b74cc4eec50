package dev.flotilla.balancer.http;

import dev.flotilla.balancer.access.Privilege;

/** The requirements that admission control checks for an HTTP request before its body is read. */
public interface RequestPolicy {

  /**
   * Returns the privilege that the client needs. With {@link Privilege#USER}, key permissions are
   * checked per operation.
   */
  Privilege level();

  /**
   * Returns whether the request counts against the limit on data operations in flight. Operators'
   * requests are limited separately, so that they still work under overload.
   */
  boolean admitted();

  /**
   * Returns the maximum body size, above which the request is rejected with 413. If this is 0, any
   * body is ignored.
   */
  int maxBodyBytes();
}
