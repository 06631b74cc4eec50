package dev.flotilla.balancer.http;

import java.util.Arrays;

/** Decodes percent-encoded parts of URLs and forms to raw bytes. */
public final class PercentCoding {
  private PercentCoding() {}

  /** The index of a byte, or {@code to} when it is absent. */
  public static int indexOf(byte[] bytes, byte wanted, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == wanted) {
        return i;
      }
    }
    return to;
  }

  /**
   * Decodes {@code bytes[from, to)}. In forms and query strings, {@code +} denotes a space.
   *
   * @throws HttpProblem with status 400 if a percent sign is not followed by two hex digits
   */
  public static byte[] decode(byte[] bytes, int from, int to, boolean plusIsSpace) {
    byte[] decoded = new byte[to - from];
    int length = 0;
    for (int i = from; i < to; i++) {
      byte b = bytes[i];
      if (b == '%') {
        int high = i + 2 < to ? Character.digit(bytes[i + 1], 16) : -1;
        int low = i + 2 < to ? Character.digit(bytes[i + 2], 16) : -1;
        if (high < 0 || low < 0) {
          throw HttpProblem.badRequest("a percent sign must be followed by two hex digits");
        }
        decoded[length++] = (byte) (high << 4 | low);
        i += 2;
      } else {
        decoded[length++] = plusIsSpace && b == '+' ? (byte) ' ' : b;
      }
    }
    return length == decoded.length ? decoded : Arrays.copyOf(decoded, length);
  }
}
