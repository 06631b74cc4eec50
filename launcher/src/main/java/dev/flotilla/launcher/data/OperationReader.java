package dev.flotilla.launcher.data;

import dev.flotilla.text.TextLines;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the operations of a batch or a transaction. A value of JSON may go on over several lines.
 * One that is cut off fails alone, and does not take the operations behind it along.
 */
final class OperationReader {
  private static final Pattern BEGINS_VALUE = Pattern.compile("\\s*(\\{|\\[\\s*(\\{|$))");

  private final TextLines input;
  private final BatchLine.Form form;
  private final Deque<BatchLine> ready = new ArrayDeque<>();

  /** The line that was read last, if it has turned out to begin the next value. */
  private @Nullable String held;

  OperationReader(InputStream in, BatchLine.Form form) throws IOException {
    this.input = new TextLines(in, BatchLine.MAX_BYTES);
    this.form = form;
  }

  /** The next operation, which may be a refused one; empty at the end of the input. */
  Optional<BatchLine> next() throws IOException {
    while (ready.isEmpty()) {
      try {
        Optional<String> line = held == null ? input.next() : Optional.of(held);
        held = null;
        if (line.isEmpty()) {
          return Optional.empty();
        }
        long number = input.number();
        String text = form == BatchLine.Form.TEXT ? line.get() : wholeValue(line.get());
        ready.addAll(BatchLine.parse(number, text, form));
      } catch (TextLines.BadLineException e) {
        ready.add(BatchLine.refused(input.number(), "It " + e.problem() + "."));
      }
    }
    return Optional.of(ready.remove());
  }

  /** The line, and those that follow until its brackets are closed. */
  private String wholeValue(String first) throws IOException {
    if (!BEGINS_VALUE.matcher(first).lookingAt()) {
      return first;
    }
    long number = input.number();
    StringBuilder open = new StringBuilder();
    followBrackets(first, open);
    if (open.isEmpty()) {
      return first;
    }
    StringBuilder text = new StringBuilder(first);
    while (!open.isEmpty()) {
      String line = nextWithin(open);
      if (line == null) {
        break;
      }
      text.append('\n'); // also for a skipped line, so that the parser counts it
      if (!BatchLine.isSkipped(line)) {
        followBrackets(line, open);
        text.append(line);
      }
      if (text.length() > BatchLine.MAX_BYTES) {
        throw new IOException(
            "the JSON that begins in line %d has more than 8 MiB; write one operation per line"
                .formatted(number));
      }
    }
    return text.toString().stripTrailing();
  }

  /** Null if the value is cut off here. No operation has an object within it, but a list does. */
  private @Nullable String nextWithin(StringBuilder open) throws IOException {
    String line;
    try {
      line = input.next().orElse(null);
    } catch (TextLines.BadLineException e) {
      if (open.indexOf("[") < 0) {
        throw e;
      }
      // The rest of the list must not run as lines of their own.
      throw new IOException(e.getMessage(), e);
    }
    if (line != null && open.indexOf("[") < 0 && line.stripLeading().startsWith("{")) {
      held = line;
      return null;
    }
    return line;
  }

  /** Updates the brackets that are open. A string of JSON never goes beyond its line. */
  private static void followBrackets(String line, StringBuilder open) {
    boolean inString = false;
    boolean escaped = false;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (inString) {
        inString = escaped || c != '"';
        escaped = !escaped && c == '\\';
      } else if (c == '"') {
        inString = true;
      } else if (c == '{' || c == '[') {
        open.append(c);
      } else if ((c == '}' || c == ']') && !open.isEmpty()) {
        open.setLength(open.length() - 1);
      }
    }
  }
}
