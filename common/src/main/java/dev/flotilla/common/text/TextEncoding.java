package dev.flotilla.common.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** The encoding of a user's text: the one that its byte order mark names, and otherwise UTF-8. */
public final class TextEncoding {
  static final String BYTE_ORDER_MARK = "\ufeff";
  static final int MAX_MARK_BYTES = 4;

  private TextEncoding() {}

  /** Returns the encoding for a text's first bytes. Fails for one of the {@link ForeignFormats}. */
  static Charset of(byte[] head) throws IOException {
    Optional<String> foreign = ForeignFormats.describe(head);
    if (foreign.isPresent()) {
      throw new IOException("it is " + foreign.get());
    }
    // The library would fill a short text with zeros, and take UTF-16's mark for UTF-32's.
    byte[] mark = {' ', ' ', ' ', ' '};
    System.arraycopy(head, 0, mark, 0, Math.min(head.length, MAX_MARK_BYTES));
    YamlUnicodeReader reader = new YamlUnicodeReader(new ByteArrayInputStream(mark));
    var unused = reader.read(new char[0]);
    if (reader.getEncoding().equals(UTF_8) && (mark[0] == 0 || mark[1] == 0)) {
      throw new IOException(
          "it is binary data, or UTF-16 or UTF-32 without a byte order mark; save it as UTF-8");
    }
    return reader.getEncoding();
  }

  /**
   * Converts a file with a byte order mark to UTF-8 without one. Any other file stays as it is,
   * because a certificate may also be binary.
   */
  public static byte[] toUtf8(byte[] file) throws IOException {
    Charset charset = of(Arrays.copyOf(file, Math.min(file.length, ForeignFormats.HEAD_BYTES)));
    String text = new String(file, charset);
    return charset.equals(UTF_8) && !text.startsWith(BYTE_ORDER_MARK)
        ? file
        : text.replace(BYTE_ORDER_MARK, "").getBytes(UTF_8);
  }
}
