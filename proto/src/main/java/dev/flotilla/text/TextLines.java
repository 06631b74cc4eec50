package dev.flotilla.text;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads the lines of a text in any encoding that {@link TextEncoding} detects. A line ends with LF
 * or CR LF. A bare CR ends lines only if the first line ends with one.
 */
public final class TextLines {
  private static final String BYTE_ORDER_MARK = "\ufeff";

  /** What lenient decoding, which is many times faster, substitutes for an invalid byte. */
  private static final char REPLACEMENT_CHARACTER = '\ufffd';

  /** Control characters that no encoding of text uses. */
  private static final Pattern BINARY = Pattern.compile("[\\x00-\\x08\\x0e-\\x19\\x1c-\\x1f]");

  private final InputStream in;
  private final int maxLineBytes;
  private final byte[] buffer = new byte[8_192];
  private int position;
  private int limit;
  private long lineNumber;
  private boolean bareCrEndsLines = true;

  /** Thrown when a line cannot be read as text. The following lines can still be read. */
  public static final class BadLineException extends IOException {
    private static final long serialVersionUID = 1;

    private final String problem;

    BadLineException(long lineNumber, String problem) {
      super("line " + lineNumber + " " + problem);
      this.problem = problem;
    }

    /** Returns the message without the line number, such as {@code is too long}. */
    public String problem() {
      return problem;
    }
  }

  /** Creates a reader. The caller is responsible for closing the stream. */
  public TextLines(InputStream in, int maxLineBytes) throws IOException {
    this.in = TextEncoding.toUtf8(in);
    this.maxLineBytes = maxLineBytes;
  }

  /** Returns the 1-based number of the last line read. */
  public long lineNumber() {
    return lineNumber;
  }

  /**
   * Returns the next line without its terminator, or empty at the end of the text.
   *
   * @throws BadLineException if the line is too long or is not UTF-8
   */
  public Optional<String> next() throws IOException {
    if (peek() < 0) {
      return Optional.empty();
    }
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (peek() >= 0) {
      int from = position;
      position = lineEnd(from);
      if (line.size() <= maxLineBytes) {
        line.write(buffer, from, position - from);
      }
      if (position < limit) {
        if (readLineEnd()) {
          break;
        }
        if (line.size() <= maxLineBytes) {
          line.write('\r');
        }
      }
    }
    lineNumber++;
    if (line.size() > maxLineBytes) {
      throw new BadLineException(
          lineNumber, "is too long: it has more than " + maxLineBytes + " bytes");
    }
    String text = decode(line.toByteArray());
    // Concatenated files have byte order marks at the start of later lines.
    return Optional.of(text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text);
  }

  /** Returns the position of the next CR or LF, or the end of the buffer. */
  private int lineEnd(int from) {
    int at = from;
    while (at < limit && buffer[at] != '\n' && buffer[at] != '\r') {
      at++;
    }
    return at;
  }

  /** Consumes a CR, LF or CR LF. Returns false if it was a CR that belongs to the line. */
  private boolean readLineEnd() throws IOException {
    boolean isLineFeed = buffer[position++] == '\n';
    if (!isLineFeed && peek() == '\n') {
      position++;
      isLineFeed = true;
    }
    if (isLineFeed && lineNumber == 0) {
      bareCrEndsLines = false;
    }
    return isLineFeed || bareCrEndsLines || peek() < 0;
  }

  private int peek() throws IOException {
    if (position == limit) {
      position = 0;
      limit = Math.max(0, in.read(buffer));
    }
    return position < limit ? buffer[position] & 0xff : -1;
  }

  private String decode(byte[] line) throws BadLineException {
    String lenient = new String(line, StandardCharsets.UTF_8);
    if (lenient.indexOf(REPLACEMENT_CHARACTER) < 0) {
      return lenient;
    }
    ByteBuffer bytes = ByteBuffer.wrap(line);
    CharBuffer text = CharBuffer.allocate(line.length);
    if (StandardCharsets.UTF_8.newDecoder().decode(bytes, text, true).isError()) {
      // A single line may be too short to identify as binary, so check the bytes around it too.
      if (BINARY.matcher(new String(buffer, 0, limit, StandardCharsets.ISO_8859_1)).find()
          || BINARY.matcher(lenient).find()) {
        throw new BadLineException(lineNumber, "is binary data, not text");
      }
      throw new BadLineException(
          lineNumber,
          ("is not UTF-8 text: it has the byte 0x%02X in column %d. If the file is in another"
                  + " encoding, such as Windows-1252, save it as UTF-8")
              .formatted(line[bytes.position()], text.position() + 1));
    }
    return text.flip().toString();
  }

  /** Returns a reader of the remaining lines, each with an LF. No read passes a line's end. */
  public Reader reader() {
    return new Reader() {
      private String line = "";
      private int at;

      @Override
      public int read(char[] into, int offset, int length) throws IOException {
        if (at == line.length()) {
          Optional<String> next = next();
          if (next.isEmpty()) {
            return -1;
          }
          line = next.get() + "\n";
          at = 0;
        }
        int count = Math.min(length, line.length() - at);
        line.getChars(at, at + count, into, offset);
        at += count;
        return count;
      }

      @Override
      public void close() {}
    };
  }
}
