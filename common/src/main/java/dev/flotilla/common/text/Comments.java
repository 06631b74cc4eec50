package dev.flotilla.common.text;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Finds what an author still means in a file that cannot be parsed. A comment in another language's
 * syntax is a common reason for that, so all the usual ones count, and so does a merge conflict.
 */
public final class Comments {
  private static final Pattern BLOCKS =
      Pattern.compile(
          "(?ms)(?<![^\\s,\\[{}])/\\*.*?(\\*/|\\z)|<!--.*?(-->|\\z)|^<{7}.*?(^>{7}|\\z)");
  private static final Pattern COMMENT_OR_BLANK = Pattern.compile("(?s)\\s*((#|//|;).*)?");

  private Comments() {}

  /** Returns the lines that are neither blank nor commented out, without trailing blanks. */
  public static List<String> remainingLines(String text) {
    return BLOCKS
        .matcher(text)
        .replaceAll("")
        .lines()
        .filter(line -> !isCommentOrBlank(line))
        .map(String::stripTrailing)
        .toList();
  }

  public static boolean isCommentOrBlank(String line) {
    return COMMENT_OR_BLANK.matcher(line).matches();
  }
}
