package dev.flotilla.client.routing;

import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the tracing attributes that the spans of clients and balancers share. They never include a
 * user's keys or values.
 */
public final class SpanAttributes {
  private SpanAttributes() {}

  /**
   * Returns the attributes in a map to which the caller may add strings, longs and doubles. {@code
   * nanos} has the time spent in each phase, and is empty if that is unknown.
   */
  public static Map<String, Object> of(
      String operation, Map<LatencyPhase, Long> nanos, int retries) {
    Map<String, Object> attributes = new TreeMap<>();
    attributes.put("db.system.name", "flotilla");
    attributes.put("db.operation.name", operation);
    nanos.forEach(
        (phase, spent) -> attributes.put("flotilla." + phase.text() + "_ms", spent / 1e6));
    if (retries > 0) {
      attributes.put("flotilla.restarts", (long) retries);
    }
    return attributes;
  }
}
