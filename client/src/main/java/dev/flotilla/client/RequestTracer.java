package dev.flotilla.client;

import java.util.Map;
import java.util.Optional;

/**
 * Makes a span of each request. {@link dev.flotilla.client.opentelemetry.OpenTelemetryTracer} does
 * that for OpenTelemetry. Its methods are called by many threads, and must not block.
 */
public interface RequestTracer {
  /**
   * Called by the thread that makes the request.
   *
   * @param operation such as {@code get} or {@code txn}
   * @return empty if the request is not traced
   */
  Optional<OpenSpan> begin(String operation);

  /** A tracer whose spans belong to this thread's present trace, whichever thread begins them. */
  RequestTracer inCurrentTrace();

  /** The span of a request that has no answer yet. */
  interface OpenSpan {
    /** Its {@code traceparent} and {@code tracestate}, as in W3C Trace Context. */
    Map<String, String> headers();

    /**
     * Called once, often by a thread of the client.
     *
     * @param attributes strings, longs and doubles
     * @param failed whether the request has failed; the attribute {@code error.type} says how
     */
    void end(Map<String, Object> attributes, boolean failed);
  }
}
