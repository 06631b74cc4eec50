package dev.flotilla.balancer.api;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Condition;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request's {@code If-Match} and {@code If-None-Match} headers (RFC 9110, section 13.1). An ETag
 * is a revision in quotes, and revision 0 denotes an absent key. A component is null if its header
 * is absent.
 */
record Preconditions(@Nullable Tags ifMatch, @Nullable Tags ifNoneMatch) {
  private static final String IF_MATCH = "If-Match";
  private static final String IF_NONE_MATCH = "If-None-Match";
  private static final Preconditions NONE = new Preconditions(null, null);

  /** Matches one element of an ETag list. A tag may contain commas, and elements may be empty. */
  private static final Pattern TAG =
      Pattern.compile("[ \t,]*+(W/)?\"([^\"]*+)\"[ \t]*+(,[ \t,]*+|$)");

  /** One header: {@code *}, or its tags that are valid revisions. Other tags can never match. */
  record Tags(boolean any, Set<Long> revisions) {
    boolean match(long revision) {
      return revision != 0 && (any || revisions.contains(revision));
    }
  }

  /** Parses the preconditions of a write. A malformed header fails with status 400. */
  static Preconditions of(WebRequest request) {
    String ifMatch = request.header(IF_MATCH);
    String ifNoneMatch = request.header(IF_NONE_MATCH);
    if (ifMatch == null && ifNoneMatch == null) {
      return NONE;
    }
    return new Preconditions(
        parseOrThrow(IF_MATCH, ifMatch, /* weak= */ false),
        parseOrThrow(IF_NONE_MATCH, ifNoneMatch, /* weak= */ true));
  }

  /**
   * Parses the preconditions of a read. A malformed {@code If-None-Match} is ignored, because
   * sending the value is always correct.
   */
  static Preconditions ofRead(WebRequest request) {
    String ifNoneMatch = request.header(IF_NONE_MATCH);
    return new Preconditions(
        parseOrThrow(IF_MATCH, request.header(IF_MATCH), /* weak= */ false),
        ifNoneMatch == null ? null : parse(ifNoneMatch, /* weak= */ true));
  }

  private static @Nullable Tags parseOrThrow(String header, @Nullable String text, boolean weak) {
    Tags tags = text == null ? null : parse(text, weak);
    if (text != null && tags == null) {
      throw HttpProblem.badRequest(header + " takes * or ETags in quotes, as in \"7\"");
    }
    return tags;
  }

  /** Parses a header's value, with or without weak tags, or returns null if it is malformed. */
  private static @Nullable Tags parse(String text, boolean weak) {
    if (text.equals("*")) {
      return new Tags(/* any= */ true, Set.of());
    }
    Set<Long> revisions = new HashSet<>();
    Matcher tag = TAG.matcher(text);
    int at = 0;
    do {
      if (!tag.region(at, text.length()).lookingAt()) {
        return null;
      }
      if ((weak || tag.group(1) == null) && tag.group(2).matches("[0-9]{1,18}")) {
        revisions.add(Long.parseLong(tag.group(2)));
      }
      at = tag.end();
    } while (at < text.length());
    return new Tags(/* any= */ false, revisions);
  }

  boolean failsIfMatch(long revision) {
    return ifMatch != null && !ifMatch.match(revision);
  }

  boolean failsIfNoneMatch(long revision) {
    return ifNoneMatch != null && ifNoneMatch.match(revision);
  }

  boolean areSatisfiedBy(long revision) {
    return !failsIfMatch(revision) && !failsIfNoneMatch(revision);
  }

  /**
   * Converts these headers to the one condition that a write can carry for its group to check, or
   * returns null if no single condition is equivalent.
   *
   * @param creates whether the write may create its key
   */
  @Nullable Condition toCondition(boolean creates) {
    if (ifMatch == null) {
      if (ifNoneMatch == null) {
        return Conditions.NONE;
      }
      return ifNoneMatch.any && creates ? Conditions.ABSENT : null;
    }
    if (ifNoneMatch != null) {
      return null;
    }
    if (ifMatch.any) {
      return Conditions.PRESENT;
    }
    return ifMatch.revisions.size() == 1 && !ifMatch.revisions.contains(0L)
        ? Conditions.revisionIs(ifMatch.revisions.iterator().next())
        : null;
  }

  static String etag(long revision) {
    return '"' + Long.toUnsignedString(revision) + '"';
  }
}
