package dev.flotilla.system.memory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Base64;
import java.util.Random;

/** Test values. As in {@code RespSocket}, each character of a string stands for one byte. */
final class Values {
  static final int MEBIBYTE = 1 << 20;

  private static final int SHOWN_CHARS = 200;

  private Values() {}

  /** Returns letters that depend on the name, so that bytes from another buffer are noticed. */
  static String letters(String name, int length) {
    Random random = new Random(name.hashCode());
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) ('a' + random.nextInt(26));
    }
    return new String(bytes, ISO_8859_1);
  }

  static String base64(String bytes) {
    return Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
  }

  /** Returns a bulk string as {@code RespSocket} reads it. */
  static String bulk(String value) {
    return "$" + value.length() + " " + value;
  }

  /** Compares values that are too long to print. */
  static void assertIntact(String actual, String expected) {
    if (!actual.equals(expected)) {
      throw new AssertionError(
          "expected " + abbreviate(expected) + ", but got " + abbreviate(actual));
    }
  }

  static String abbreviate(String text) {
    return text.length() <= SHOWN_CHARS
        ? text
        : text.substring(0, SHOWN_CHARS) + "... (" + text.length() + ")";
  }
}
