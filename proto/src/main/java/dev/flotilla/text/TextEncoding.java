package dev.flotilla.text;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/** Detects the Unicode encoding of a text from its first bytes, and converts the text to UTF-8. */
public final class TextEncoding {
  private static final int MAX_BOM_BYTES = 4;

  private TextEncoding() {}

  /**
   * Returns the text as UTF-8, without its byte order mark. Input that looks like neither UTF-16
   * nor UTF-32 is passed through unchanged. Input in one of the {@link ForeignFormats} fails.
   */
  public static InputStream toUtf8(InputStream bytes) throws IOException {
    PeekingStream in = new PeekingStream(bytes);
    byte[] head = in.head();
    Optional<String> foreign = ForeignFormats.describe(head);
    if (foreign.isPresent()) {
      throw new IOException("it is " + foreign.get());
    }
    String start = HexFormat.of().formatHex(head, 0, Math.min(head.length, MAX_BOM_BYTES));
    if (start.startsWith("efbbbf")) {
      in.skipNBytes(3);
      return in;
    }
    // Without a byte order mark, the zero bytes of the first character reveal the encoding.
    if (start.matches("fffe0000|(?!00)..000000")) {
      return new TranscodingStream(in, Charset.forName("UTF-32LE"));
    }
    if (start.matches("0000feff|000000(?!00)..")) {
      return new TranscodingStream(in, Charset.forName("UTF-32BE"));
    }
    if (start.matches("(fffe|feff).*")) {
      return new TranscodingStream(in, StandardCharsets.UTF_16);
    }
    if (start.matches("(?!00)..00.*")) {
      return new TranscodingStream(in, StandardCharsets.UTF_16LE);
    }
    return start.matches("00(?!00)..+") ? new TranscodingStream(in, StandardCharsets.UTF_16BE) : in;
  }

  private static final class PeekingStream extends BufferedInputStream {
    PeekingStream(InputStream in) {
      super(in);
    }

    /**
     * Returns the leading bytes that have already arrived. Waiting for more could deadlock, because
     * the writer of a pipe may be waiting for a response to its first line.
     */
    byte[] head() throws IOException {
      mark(MAX_BOM_BYTES);
      var unused = readNBytes(MAX_BOM_BYTES);
      reset();
      return Arrays.copyOf(buf, Math.min(count, ForeignFormats.HEAD_BYTES));
    }
  }

  private static final class TranscodingStream extends InputStream {
    private final Reader reader;
    private final Charset charset;
    private final char[] chars = new char[4_096];
    private InputStream converted = InputStream.nullInputStream();

    TranscodingStream(InputStream in, Charset charset) {
      this.reader = new InputStreamReader(in, charset.newDecoder());
      this.charset = charset;
    }

    @Override
    public int read() throws IOException {
      return fill() ? converted.read() : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return fill() ? converted.read(into, offset, length) : -1;
    }

    private boolean fill() throws IOException {
      if (converted.available() > 0) {
        return true;
      }
      try {
        int count = reader.read(chars, 0, chars.length - 1);
        if (count < 0) {
          return false;
        }
        if (Character.isHighSurrogate(chars[count - 1])) {
          chars[count] = (char) reader.read();
          count++;
        }
        converted =
            new ByteArrayInputStream(new String(chars, 0, count).getBytes(StandardCharsets.UTF_8));
        return true;
      } catch (CharacterCodingException e) {
        throw new IOException("it begins as " + charset + " text, but is damaged or cut off", e);
      }
    }

    @Override
    public void close() throws IOException {
      reader.close();
    }
  }
}
