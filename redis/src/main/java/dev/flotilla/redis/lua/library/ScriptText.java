package dev.flotilla.redis.lua.library;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.resp.Reply;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Converts between bytes and Lua strings, which are Java strings with one char per byte. */
public final class ScriptText {
  private ScriptText() {}

  public static String of(ByteString bytes) {
    return bytes.toString(ISO_8859_1);
  }

  public static ByteString bytes(String text) {
    return UnsafeByteOperations.unsafeWrap(text.getBytes(ISO_8859_1));
  }

  /** Returns the SHA-1 hash in lower-case hexadecimal, by which Redis identifies a script. */
  public static String sha1(ByteString bytes) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-1");
      digest.update(bytes.asReadOnlyByteBuffer());
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-1", e);
    }
  }

  /** Returns the text up to its first zero byte, where Redis's C code would consider it to end. */
  static String truncateAtNul(String text) {
    int end = text.indexOf(0);
    return end < 0 ? text : text.substring(0, end);
  }

  /** Returns an error reply with the text reduced to a single line. */
  public static Reply.Failure failure(String text) {
    return new Reply.Failure(toSingleLine(truncateAtNul(text)));
  }

  static ByteString toSingleLine(String text) {
    return bytes(text.replace('\r', ' ').replace('\n', ' '));
  }
}
