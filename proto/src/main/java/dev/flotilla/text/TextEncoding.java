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
import java.util.HexFormat;

/** Recognises Unicode's encodings by the first bytes of a text. */
public final class TextEncoding {
  private TextEncoding() {}

  /**
   * The text as UTF-8, without its byte order mark. Bytes that look like neither UTF-16 nor UTF-32
   * pass unchanged.
   *
   * @throws IOException also when the input is a compressed file
   */
  public static InputStream toUtf8(InputStream bytes) throws IOException {
    InputStream in = new BufferedInputStream(bytes);
    in.mark(4);
    String start = HexFormat.of().formatHex(in.readNBytes(4));
    in.reset();
    if (start.matches("1f8b.*|504b0304|28b52ffd|fd377a58")) {
      throw new IOException("it is compressed; unpack it first");
    }
    if (start.startsWith("efbbbf")) {
      in.skipNBytes(3);
      return in;
    }
    // Without a mark, the zero bytes of the first character show the encoding.
    if (start.matches("fffe0000|(?!00)..000000")) {
      return new Converted(in, Charset.forName("UTF-32LE"));
    }
    if (start.matches("0000feff|000000(?!00)..")) {
      return new Converted(in, Charset.forName("UTF-32BE"));
    }
    if (start.matches("(fffe|feff).*")) {
      return new Converted(in, StandardCharsets.UTF_16);
    }
    if (start.matches("(?!00)..00.*")) {
      return new Converted(in, StandardCharsets.UTF_16LE);
    }
    return start.matches("00(?!00)..+") ? new Converted(in, StandardCharsets.UTF_16BE) : in;
  }

  private static final class Converted extends InputStream {
    private final Reader reader;
    private final Charset charset;
    private final char[] chars = new char[4_096];
    private InputStream converted = InputStream.nullInputStream();

    Converted(InputStream in, Charset charset) {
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
