package dev.flotilla.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Jackson's messages for users, who can change their input but none of its settings. */
public final class ParserMessages {
  private static final int MAX_CHARS = 200;

  private static final Pattern NO_NUMBER = Pattern.compile("Non-standard token '([^']{1,12})'");

  /** Where a message goes on to name settings, classes and kinds of tokens. */
  private static final Pattern FOR_PROGRAMMERS =
      Pattern.compile(
          " \\((start marker|for \\w+ starting|not recognized|bound as|(?!')[^()]*`)|: enable `|\\n"
              + "|(?<=end-of-input) in (null|[A-Z_]+)$");

  private ParserMessages() {}

  /**
   * @param message the original message, which has no position
   */
  public static String plain(@Nullable String message) {
    String text = String.valueOf(message);
    Matcher noNumber = NO_NUMBER.matcher(text);
    if (noNumber.lookingAt()) {
      return noNumber.group(1) + " is not a number that JSON allows";
    }
    if (text.startsWith("Trailing token")) {
      return "a second value follows the first";
    }
    String cause = FOR_PROGRAMMERS.split(text.replaceFirst(", from `[^`]*`", ""), 2)[0];
    return cause.substring(0, Math.min(cause.length(), MAX_CHARS));
  }
}
