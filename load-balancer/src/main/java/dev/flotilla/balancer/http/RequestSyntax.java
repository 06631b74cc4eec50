package dev.flotilla.balancer.http;

import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;

/** Interprets what Netty's decoder has made of a request. */
final class RequestSyntax {
  private static final int MAX_REASON_CHARS = 100;

  private RequestSyntax() {}

  /**
   * Converts a request target to origin form (RFC 9112, section 3.2). Proxies may send an absolute
   * URL, and {@code *} denotes the server as a whole.
   */
  static String originForm(String uri) {
    if (uri.equals("*")) {
      return "/";
    }
    int authority = uri.startsWith("/") ? -1 : uri.indexOf("://");
    if (authority < 0) {
      return uri;
    }
    int end = authority + 3;
    while (end < uri.length() && uri.charAt(end) != '/' && uri.charAt(end) != '?') {
      end++;
    }
    return uri.startsWith("/", end) ? uri.substring(end) : "/" + uri.substring(end);
  }

  static void checkDecoded(DecoderResult result) {
    if (!result.isFailure()) {
      return;
    }
    Throwable cause = result.cause();
    if (cause instanceof TooLongHttpLineException) {
      throw HttpProblem.refused(414, "TOO_LARGE", "the request's first line is too long");
    }
    if (cause instanceof TooLongHttpHeaderException) {
      throw HttpProblem.refused(431, "TOO_LARGE", "the request's headers are too large");
    }
    String reason = String.valueOf(cause.getMessage());
    throw HttpProblem.badRequest(
        "the request is malformed: "
            + reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS))
            + (reason.startsWith("invalid version") ? "; write a blank in the path as %20" : ""));
  }
}
