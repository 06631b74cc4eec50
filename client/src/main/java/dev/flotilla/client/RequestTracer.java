package dev.flotilla.client;

import java.util.Map;
import java.util.Optional;

/**
 * Creates a tracing span for each request. {@link
 * dev.flotilla.client.opentelemetry.OpenTelemetryTracer} is the implementation for OpenTelemetry.
 * The methods are called by many threads and must not block.
 */
public interface RequestTracer {
  /**
   * Starts a span. Called by the thread that makes the request.
   *
   * @param operation such as {@code get} or {@code txn}
   * @return empty if the request is not traced
   */
  Optional<OpenSpan> begin(String operation);

  /**
   * Returns a tracer whose spans belong to this thread's current trace, whichever thread begins
   * them.
   */
  RequestTracer inCurrentTrace();

  /** The span of a request that has no answer yet. */
  interface OpenSpan {
    /**
     * Returns the span's {@code traceparent} and {@code tracestate} headers of W3C Trace Context.
     */
    Map<String, String> headers();

    /**
     * Ends the span. Called once, often by a thread of the client.
     *
     * @param attributes strings, longs and doubles
     * @param failed whether the request has failed; the attribute {@code error.type} says how
     */
    void end(Map<String, Object> attributes, boolean failed);
  }
}
