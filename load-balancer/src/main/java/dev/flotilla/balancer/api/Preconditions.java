package dev.flotilla.balancer.api;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.routing.KvRequest.Precondition;
import org.jspecify.annotations.Nullable;

/**
 * Maps {@code If-Match} and {@code If-None-Match} (RFC 9110, section 13.1) to preconditions. An
 * ETag is a revision in quotes.
 */
final class Preconditions {
  private Preconditions() {}

  /**
   * @throws HttpProblem 400, or 412 for an ETag that is not a revision
   */
  static Precondition of(WebRequest request) {
    String ifMatch = request.header("If-Match");
    String ifNoneMatch = request.header("If-None-Match");
    if (ifMatch != null && ifNoneMatch != null) {
      throw HttpProblem.badRequest("If-Match and If-None-Match do not go together");
    }
    if (ifNoneMatch != null) {
      if (!ifNoneMatch.trim().equals("*")) {
        throw HttpProblem.badRequest("If-None-Match takes * only");
      }
      return Precondition.ABSENT;
    }
    return ifMatch == null ? Precondition.NONE : match(ifMatch.trim());
  }

  private static Precondition match(String tag) {
    if (tag.equals("*")) {
      return Precondition.PRESENT;
    }
    if (tag.length() < 3 || tag.charAt(0) != '"' || tag.indexOf('"', 1) != tag.length() - 1) {
      throw HttpProblem.badRequest("If-Match takes * or one ETag in quotes");
    }
    try {
      return new Precondition.RevisionIs(Long.parseUnsignedLong(tag, 1, tag.length() - 1, 10));
    } catch (NumberFormatException e) {
      throw HttpProblem.refused(412, "PRECONDITION_FAILED", "the ETag is invalid");
    }
  }

  /** Whether {@code If-None-Match} names an ETag; null = the header is absent. */
  static boolean names(@Nullable String ifNoneMatch, String etag) {
    if (ifNoneMatch == null) {
      return false;
    }
    for (String tag : ifNoneMatch.split(",")) {
      String plain = tag.strip();
      if (plain.equals("*") || plain.equals(etag) || plain.equals("W/" + etag)) {
        return true;
      }
    }
    return false;
  }

  static String etag(long revision) {
    return '"' + Long.toUnsignedString(revision) + '"';
  }
}
