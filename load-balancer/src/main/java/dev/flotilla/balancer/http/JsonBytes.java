package dev.flotilla.balancer.http;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;

/** Writes JSON as UTF-8 bytes, without an intermediate tree or string. Not thread-safe. */
public final class JsonBytes {
  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

  private static final int MAX_KEPT_BYTES = 16 << 10;

  private byte[] bytes;
  private int length;

  public JsonBytes(int expectedBytes) {
    bytes = new byte[Math.max(64, expectedBytes)];
  }

  /** Appends JSON text unchanged; ASCII only. */
  public JsonBytes raw(String ascii) {
    int count = ascii.length();
    ensureCapacity(count);
    for (int i = 0; i < count; i++) {
      bytes[length++] = (byte) ascii.charAt(i);
    }
    return this;
  }

  public JsonBytes number(long value) {
    return raw(Long.toString(value));
  }

  /** Appends a quoted string. */
  public JsonBytes string(String text) {
    raw("\"");
    return escaped(text.getBytes(StandardCharsets.UTF_8)).raw("\"");
  }

  /** Appends a field as text if it is valid UTF-8, or else as base64 under {@code name_base64}. */
  public JsonBytes bytes(String name, ByteString bytes) {
    return bytes.isValidUtf8()
        ? raw("\"").raw(name).raw("\":\"").escaped(bytes).raw("\"")
        : raw("\"")
            .raw(name)
            .raw("_base64\":\"")
            .raw(Base64.getEncoder().encodeToString(bytes.toByteArray()))
            .raw("\"");
  }

  /** Appends escaped string content without quotes. The bytes must be valid UTF-8. */
  public JsonBytes escaped(byte[] utf8) {
    ensureCapacity(utf8.length + 16);
    for (byte b : utf8) {
      escaped(b);
    }
    return this;
  }

  /** Appends escaped string content without quotes. Invalid UTF-8 becomes U+FFFD. */
  public JsonBytes escaped(ByteString text) {
    if (!text.isValidUtf8()) {
      return escaped(text.toString(StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8));
    }
    int count = text.size();
    ensureCapacity(count + 16);
    for (int i = 0; i < count; i++) {
      escaped(text.byteAt(i));
    }
    return this;
  }

  private void escaped(byte b) {
    if ((b >= 0 && b < 0x20) || b == '"' || b == '\\') {
      ensureCapacity(6);
      bytes[length++] = '\\';
      switch (b) {
        case '"', '\\' -> bytes[length++] = b;
        case '\n' -> bytes[length++] = 'n';
        case '\r' -> bytes[length++] = 'r';
        case '\t' -> bytes[length++] = 't';
        default -> {
          bytes[length++] = 'u';
          bytes[length++] = '0';
          bytes[length++] = '0';
          bytes[length++] = HEX[b >> 4];
          bytes[length++] = HEX[b & 0xF];
        }
      }
    } else {
      if (length == bytes.length) {
        ensureCapacity(1);
      }
      bytes[length++] = b;
    }
  }

  private void ensureCapacity(int more) {
    if (bytes.length - length < more) {
      bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + more));
    }
  }

  /** Writes the buffer to the stream and clears it. */
  public void drainTo(OutputStream out) throws IOException {
    out.write(bytes, 0, length);
    length = 0;
    if (bytes.length > MAX_KEPT_BYTES) {
      bytes = new byte[MAX_KEPT_BYTES];
    }
  }

  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, length);
  }

  /** Returns the written bytes without copying them. Nothing may be appended afterwards. */
  public ByteBuffer toBuffer() {
    return ByteBuffer.wrap(bytes, 0, length);
  }
}
