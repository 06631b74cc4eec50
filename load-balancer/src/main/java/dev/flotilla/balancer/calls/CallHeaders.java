package dev.flotilla.balancer.calls;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import org.jspecify.annotations.Nullable;

/**
 * Parses the HTTP headers that apply to all operations. {@code X-Client-Id}, {@code X-Request-Seq}
 * and {@code X-Acked-Below} let the cluster deduplicate a caller's retries, and {@code X-Timeout}
 * shortens the default timeout.
 */
public final class CallHeaders {
  public static final String CLIENT_ID = "X-Client-Id";
  static final String REQUEST_SEQ = "X-Request-Seq";

  /** The caller has the responses to all lower sequence numbers, and will not retry them. */
  static final String ACKED_BELOW = "X-Acked-Below";

  private static final int MAX_CLIENT_ID_CHARS = 256;

  private CallHeaders() {}

  /** Returns the options in the request's headers. An invalid header fails with status 400. */
  public static CallOptions parse(WebRequest request) {
    String clientId = request.header(CLIENT_ID);
    String seq = request.header(REQUEST_SEQ);
    long timeoutNanos = request.timeoutNanos();
    if (clientId == null && seq == null && timeoutNanos == 0) {
      return CallOptions.DEFAULT;
    }
    return new CallOptions(timeoutNanos, identity(request, clientId, seq));
  }

  private static @Nullable CallerIdentity identity(
      WebRequest request, @Nullable String clientId, @Nullable String seq) {
    if (clientId == null && seq == null) {
      return null;
    }
    if (clientId == null || seq == null || clientId.isEmpty()) {
      throw HttpProblem.badRequest(CLIENT_ID + " and " + REQUEST_SEQ + " only work together");
    }
    if (clientId.length() > MAX_CLIENT_ID_CHARS) {
      throw HttpProblem.badRequest(
          CLIENT_ID + " has more than " + MAX_CLIENT_ID_CHARS + " characters");
    }
    long number = number(REQUEST_SEQ, seq);
    String acked = request.header(ACKED_BELOW);
    long ackedBelow = acked == null ? 0 : number(ACKED_BELOW, acked);
    if (number < 1) {
      throw HttpProblem.badRequest(REQUEST_SEQ + " must be 1 or more");
    }
    if (ackedBelow > number) {
      throw HttpProblem.badRequest(ACKED_BELOW + " must not be more than " + REQUEST_SEQ);
    }
    Principal user = request.caller().principal();
    // Scopes the id by user, so that other users cannot use up its sequence numbers. The separator
    // is safe because headers contain no line breaks.
    String name = user == null ? clientId : user.user() + "\n" + clientId;
    return CallerIdentity.of(name, number, ackedBelow);
  }

  private static long number(String header, String text) {
    try {
      long number = Long.parseLong(text);
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Falls through to the same error as for a negative number.
    }
    throw HttpProblem.badRequest(header + " must be a whole number, not negative");
  }
}
