package dev.flotilla.client.routing;

import org.jspecify.annotations.Nullable;

/**
 * The headers of W3C Trace Context, as a caller sent them. They are parsed only when a span is
 * created. {@code state} is the {@code tracestate} header, or empty if there is none.
 */
public record TraceParent(String parent, String state) {
  public static final String PARENT_HEADER = "traceparent";
  public static final String STATE_HEADER = "tracestate";

  /** The maximum header length: the minimum that the standard asks vendors to propagate. */
  private static final int MAX_CHARS = 512;

  /** Returns null if there is no parent. A header that is too long counts as absent. */
  public static @Nullable TraceParent of(
      @Nullable CharSequence parent, @Nullable CharSequence state) {
    if (parent == null || parent.isEmpty() || parent.length() > MAX_CHARS) {
      return null;
    }
    return new TraceParent(
        parent.toString(), state == null || state.length() > MAX_CHARS ? "" : state.toString());
  }

  /** Returns the value of {@code traceparent} or {@code tracestate}, or null for any other name. */
  public @Nullable String header(String name) {
    return name.equals(PARENT_HEADER) ? parent : name.equals(STATE_HEADER) ? state : null;
  }
}
