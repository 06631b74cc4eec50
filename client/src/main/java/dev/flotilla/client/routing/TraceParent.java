package dev.flotilla.client.routing;

import org.jspecify.annotations.Nullable;

/**
 * The headers of W3C Trace Context, as a caller sent them. Only who makes a span reads them.
 *
 * @param state empty = none
 */
public record TraceParent(String parent, String state) {
  public static final String PARENT_HEADER = "traceparent";
  public static final String STATE_HEADER = "tracestate";

  /** What the standard asks everybody to pass on, at least. */
  private static final int MAX_CHARS = 512;

  /** Null if there is no parent. A header that is too long counts as absent. */
  public static @Nullable TraceParent of(
      @Nullable CharSequence parent, @Nullable CharSequence state) {
    if (parent == null || parent.isEmpty() || parent.length() > MAX_CHARS) {
      return null;
    }
    return new TraceParent(
        parent.toString(), state == null || state.length() > MAX_CHARS ? "" : state.toString());
  }

  /** Null for any other name. */
  public @Nullable String header(String name) {
    return name.equals(PARENT_HEADER) ? parent : name.equals(STATE_HEADER) ? state : null;
  }
}
