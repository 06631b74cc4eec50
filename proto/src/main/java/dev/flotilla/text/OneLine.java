package dev.flotilla.text;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keys and values on a single line: printable text as it is, everything else in Base64 after
 * {@value #MARK}. {@code -o json} distinguishes text that begins with this mark.
 */
public final class OneLine {
  static final String MARK = "base64:";

  private static final int MAX_SHOWN = 20;

  private OneLine() {}

  /**
   * @param text null when the bytes are not text
   * @param base64 the bytes when there is no text
   */
  public static String of(@Nullable String text, @Nullable String base64) {
    if (text == null) {
      return MARK + (base64 == null ? "" : base64);
    }
    return text.codePoints().noneMatch(OneLine::isControl)
        ? text
        : MARK + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** The bytes as text; empty when they are not UTF-8. */
  public static Optional<String> utf8(byte[] bytes) {
    try {
      return Optional.of(
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /** Replaces control characters, so that untrusted text cannot control the terminal. */
  public static String printable(String message) {
    StringBuilder plain = new StringBuilder(message.length());
    message.codePoints().forEach(c -> plain.appendCodePoint(isControl(c) ? 0xFFFD : c));
    return plain.toString();
  }

  /** The start of a word from the input, for a message. */
  public static String shortened(String word) {
    return word.length() > MAX_SHOWN ? word.substring(0, MAX_SHOWN) + "..." : word;
  }

  /** Bytes as {@link #of} shows them, such as a key of Redis. */
  public static String ofBytes(byte[] bytes) {
    return of(utf8(bytes).orElse(null), Base64.getEncoder().encodeToString(bytes));
  }

  /** What the JSON parser found wrong, without its remarks on its own options. */
  public static String jsonProblem(@Nullable String message) {
    return printable(
        ParserMessages.plain(message)
            .replace("maybe a (non-standard) comment?", "a comment is a line that begins with #"));
  }

  /** Control characters, and Unicode's line and paragraph separators. */
  private static boolean isControl(int character) {
    return Character.isISOControl(character) || character == 0x2028 || character == 0x2029;
  }
}
