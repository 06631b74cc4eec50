package dev.flotilla.common.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Formats keys, values and messages for the command line's single-line output. Printable text is
 * shown unchanged, and other data is shown in Base64 after the prefix {@code base64:}. Text that
 * happens to begin with this prefix is ambiguous, unless the user requests JSON output ({@code -o
 * json}).
 */
public final class OneLine {
  static final String BASE64_PREFIX = "base64:";

  private static final int MAX_SHOWN = 20;

  private OneLine() {}

  /** Formats a key or value, given as text or, if that is null, in Base64. */
  public static String of(@Nullable String text, @Nullable String base64) {
    if (text == null) {
      return BASE64_PREFIX + (base64 == null ? "" : base64);
    }
    return text.codePoints().noneMatch(OneLine::isControl)
        ? text
        : BASE64_PREFIX + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Decodes the bytes as UTF-8, or returns empty if they are not valid UTF-8. */
  public static Optional<String> utf8(byte[] bytes) {
    try {
      return Optional.of(
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /**
   * Escapes control characters as JSON does, so that untrusted text stays on its line and cannot
   * control a terminal.
   */
  public static String printable(String text) {
    return escape(text, "");
  }

  /** Like {@link #printable}, but keeps line feeds and tabs. JSON stays the same document. */
  public static String printableLines(String text) {
    return escape(text, "\n\t");
  }

  private static String escape(String text, String kept) {
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (!isControl(next) || kept.indexOf(next) >= 0) {
        plain.append(next);
      } else {
        plain.append(
            switch (next) {
              case '\n' -> "\\n";
              case '\r' -> "\\r";
              case '\t' -> "\\t";
              default -> "\\u%04x".formatted((int) next);
            });
      }
    }
    return plain.toString();
  }

  /** Truncates a word from the input for use in a message. */
  public static String abbreviate(String word) {
    return word.length() > MAX_SHOWN ? word.substring(0, MAX_SHOWN) + "..." : word;
  }

  /** Formats raw bytes, such as a Redis key, like {@link #of}. */
  public static String ofBytes(byte[] bytes) {
    return of(utf8(bytes).orElse(null), Base64.getEncoder().encodeToString(bytes));
  }

  /** Returns the JSON parser's error message without its references to parser options. */
  public static String jsonProblem(@Nullable String message) {
    return printable(
        ParserMessages.simplify(message)
            .replace("maybe a (non-standard) comment?", "a comment is a line that begins with #"));
  }

  /** Returns whether this is a control character, or Unicode's line or paragraph separator. */
  private static boolean isControl(int character) {
    return Character.isISOControl(character) || character == 0x2028 || character == 0x2029;
  }
}
