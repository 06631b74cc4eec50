package dev.flotilla.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;

/**
 * Encodes text as UTF-8, and rejects an unpaired surrogate as the HTTP API does. The JDK would
 * substitute a question mark, which would map different strings to the same key.
 */
final class Utf8 {
  private Utf8() {}

  static byte[] bytes(String text) {
    int at = 0;
    while (at < text.length()) {
      int character = text.codePointAt(at);
      if (character >= Character.MIN_SURROGATE && character <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException(
            "the text has half of a surrogate pair at index " + at + ", which UTF-8 cannot encode");
      }
      at += Character.charCount(character);
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static ByteString of(String text) {
    return UnsafeByteOperations.unsafeWrap(bytes(text));
  }
}
