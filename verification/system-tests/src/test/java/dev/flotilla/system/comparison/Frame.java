package dev.flotilla.system.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A reply as it was on the wire. Texts have one character for each byte.
 *
 * @param type the first byte, such as {@code $}; RESP2's two nulls get RESP3's type
 * @param text the rest of the line, or the content of a string
 */
record Frame(char type, String text, List<Frame> items) {
  static Frame read(InputStream in) throws IOException {
    String line = line(in);
    char type = line.charAt(0);
    String rest = line.substring(1);
    if ("$=*~%>".indexOf(type) < 0) {
      return new Frame(type, rest, List.of());
    }
    int length = Integer.parseInt(rest);
    if (length < 0) {
      return new Frame('_', "null " + type, List.of());
    }
    if (type == '$' || type == '=') {
      String text = new String(in.readNBytes(length), StandardCharsets.ISO_8859_1);
      assertThat(line(in)).as("what follows a string").isEmpty();
      return new Frame(type, text, List.of());
    }
    List<Frame> items = new ArrayList<>();
    for (int i = 0; i < (type == '%' ? 2 * length : length); i++) {
      items.add(read(in));
    }
    return new Frame(type, "", items);
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException("the server has closed the connection");
      }
      line.append((char) c);
    }
    return line.substring(0, line.length() - 1);
  }

  boolean isError() {
    return type == '-';
  }

  Frame with(List<Frame> otherItems) {
    return new Frame(type, text, otherItems);
  }

  Frame with(String otherText) {
    return new Frame(type, otherText, items);
  }

  List<String> texts() {
    return items.stream().map(Frame::text).toList();
  }

  @Override
  public String toString() {
    return "*~%>".indexOf(type) < 0 ? type + text : String.valueOf(type) + items;
  }
}
