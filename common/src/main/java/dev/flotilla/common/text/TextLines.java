package dev.flotilla.common.text;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads the lines of a text in its {@link TextEncoding}. A line ends with LF or CR LF. A bare CR
 * ends lines only if the first line ends with one.
 */
public final class TextLines {
  /** Stands for invalid bytes. Valid text has a low surrogate only after a high one. */
  private static final String INVALID = "\udc00";

  /** Control characters that no encoding of text uses. */
  private static final Pattern BINARY = Pattern.compile("[\\x00-\\x08\\x0e-\\x19\\x1c-\\x1f]");

  private final Charset charset;
  private final Reader in;
  private final int maxLineBytes;
  private final char[] buffer = new char[8_192];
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
    BufferedInputStream bytes = new BufferedInputStream(in);
    bytes.mark(ForeignFormats.HEAD_BYTES);
    // Waiting for more could deadlock: a pipe's writer may wait for the response to its first line.
    long arrived = bytes.readNBytes(TextEncoding.MAX_MARK_BYTES).length + (long) bytes.available();
    bytes.reset();
    charset = TextEncoding.of(bytes.readNBytes((int) Math.min(arrived, ForeignFormats.HEAD_BYTES)));
    bytes.reset();
    CharsetDecoder decoder =
        charset.newDecoder().onMalformedInput(CodingErrorAction.REPLACE).replaceWith(INVALID);
    this.in = new InputStreamReader(bytes, decoder);
    this.maxLineBytes = maxLineBytes;
  }

  /** Returns the 1-based number of the last line read. */
  public long lineNumber() {
    return lineNumber;
  }

  /**
   * Returns the next line without its terminator, or empty at the end of the text.
   *
   * @throws BadLineException if the line is too long or has invalid bytes
   */
  public Optional<String> next() throws IOException {
    if (peek() < 0) {
      return Optional.empty();
    }
    StringBuilder line = new StringBuilder();
    while (peek() >= 0) {
      int from = position;
      position = lineEnd(from);
      if (line.length() <= maxLineBytes) {
        line.append(buffer, from, position - from);
      }
      if (position < limit) {
        if (readLineEnd()) {
          break;
        }
        if (line.length() <= maxLineBytes) {
          line.append('\r');
        }
      }
    }
    lineNumber++;
    String text = line.toString();
    // In UTF-8, a char takes at most three bytes.
    if (text.length() > maxLineBytes / 3
        && text.getBytes(StandardCharsets.UTF_8).length > maxLineBytes) {
      throw new BadLineException(
          lineNumber, "is too long: it has more than " + maxLineBytes + " bytes");
    }
    // Concatenated files also have byte order marks at the start of later lines.
    text = text.startsWith(TextEncoding.BYTE_ORDER_MARK) ? text.substring(1) : text;
    requireValid(text);
    return Optional.of(text);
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
    return position < limit ? buffer[position] : -1;
  }

  private void requireValid(String line) throws BadLineException {
    for (int at = line.indexOf(INVALID); at >= 0; at = line.indexOf(INVALID, at + 1)) {
      if (at == 0 || !Character.isHighSurrogate(line.charAt(at - 1))) {
        // A single line may be too short to identify as binary, so check the text around it too.
        throw new BadLineException(
            lineNumber,
            BINARY.matcher(line + new String(buffer, 0, limit)).find()
                ? "is binary data, not text"
                : ("is not %s text: it has an invalid byte in column %d. If the file is in another"
                        + " encoding, such as Windows-1252, save it as UTF-8")
                    .formatted(charset, at + 1));
      }
    }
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
