package dev.flotilla.client.routing.scan;

import com.google.protobuf.ByteString;
import java.util.Base64;
import java.util.Optional;

/**
 * Encodes the first key of the next page as a cursor. It contains no group, so it stays valid when
 * keys move between groups.
 */
public final class ScanCursor {
  /** The format version, stored as the cursor's first byte. */
  private static final ByteString VERSION = ByteString.copyFrom(new byte[] {2});

  private ScanCursor() {}

  public static String encode(ByteString next) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(VERSION.concat(next).toByteArray());
  }

  /** Returns the key that a cursor encodes, or empty if the cursor is invalid. */
  public static Optional<ByteString> decode(String cursor) {
    try {
      ByteString bytes = ByteString.copyFrom(Base64.getUrlDecoder().decode(cursor));
      return bytes.size() > 1 && bytes.startsWith(VERSION)
          ? Optional.of(bytes.substring(1))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
