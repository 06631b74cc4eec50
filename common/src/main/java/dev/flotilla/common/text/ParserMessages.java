package dev.flotilla.common.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Rewrites Jackson's error messages for end users, who cannot change the parser's settings. */
public final class ParserMessages {
  private static final int MAX_CHARS = 200;

  private static final Pattern NON_STANDARD_NUMBER =
      Pattern.compile("Non-standard token '([^']{1,12})'");

  /** Matches the point at which a message starts to mention parser settings, classes or tokens. */
  private static final Pattern INTERNAL_DETAILS =
      Pattern.compile(
          " \\((start marker|for \\w+ starting|not recognized|bound as|(?!')[^()]*`)|: enable `|\\n"
              + "|(?<=end-of-input) in (null|[A-Z_]+)$");

  private ParserMessages() {}

  /** Returns Jackson's message, given without its location, without details for programmers. */
  public static String simplify(@Nullable String message) {
    String text = String.valueOf(message);
    Matcher nonStandard = NON_STANDARD_NUMBER.matcher(text);
    if (nonStandard.lookingAt()) {
      return nonStandard.group(1) + " is not a number that JSON allows";
    }
    if (text.startsWith("Trailing token")) {
      return "a second value follows the first";
    }
    String cause = INTERNAL_DETAILS.split(text.replaceFirst(", from `[^`]*`", ""), 2)[0];
    return cause.substring(0, Math.min(cause.length(), MAX_CHARS));
  }
}
