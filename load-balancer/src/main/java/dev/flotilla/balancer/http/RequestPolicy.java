package dev.flotilla.balancer.http;

import dev.flotilla.balancer.access.Privilege;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The requirements that admission control checks for an HTTP request before its body is read. */
public interface RequestPolicy {

  /** Returns the privilege that the client needs. */
  Privilege level();

  /**
   * Returns whether the request counts against the limit on data operations in flight. Operators'
   * requests are limited separately, so that they still work under overload.
   */
  boolean admitted();

  /** Returns the maximum body size, above which the status is 413. With 0, a body is ignored. */
  int maxBodyBytes();

  /**
   * Returns a function that names a request's {@linkplain
   * dev.flotilla.memory.MemoryPlan#destinationLimit destination}, as far as its head shows it.
   */
  default Function<WebRequest, String> destination() {
    return WebRequest::path;
  }

  /** Returns a function for the timeout of a body's wait for memory, which applies if positive. */
  default ToLongFunction<WebRequest> memoryTimeoutNanos() {
    return WebRequest::validTimeoutNanos;
  }
}
