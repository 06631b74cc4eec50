package dev.flotilla.client.routing;

import java.util.Map;
import java.util.TreeMap;

/** What the spans of the client and of a balancer have in common. No key or value is among it. */
public final class SpanAttributes {
  private SpanAttributes() {}

  /**
   * Returns a map to which the caller may add strings, longs and doubles.
   *
   * @param nanos where its time went; empty = not known
   * @param restarts how often it began again
   */
  public static Map<String, Object> of(String operation, Map<TimePart, Long> nanos, int restarts) {
    Map<String, Object> attributes = new TreeMap<>();
    attributes.put("db.system.name", "flotilla");
    attributes.put("db.operation.name", operation);
    nanos.forEach((part, spent) -> attributes.put("flotilla." + part.text() + "_ms", spent / 1e6));
    if (restarts > 0) {
      attributes.put("flotilla.restarts", (long) restarts);
    }
    return attributes;
  }
}
