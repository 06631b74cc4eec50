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
 * Reads the operations of {@code flotilla batch} or {@code flotilla txn} from a stream. A JSON
 * value may span several lines. A truncated operation is reported as invalid without affecting the
 * operations that follow.
 */
final class OperationReader {
  private static final Pattern BEGINS_VALUE = Pattern.compile("\\s*(\\{|\\[\\s*(\\{|$))");

  private final TextLines input;
  private final BatchLine.Form form;
  private final Deque<BatchLine> ready = new ArrayDeque<>();

  /**
   * A line that was read ahead and turned out to begin the next JSON value, or null if there is
   * none.
   */
  private @Nullable String held;

  OperationReader(InputStream in, BatchLine.Form form) throws IOException {
    this.input = new TextLines(in, BatchLine.MAX_BYTES);
    this.form = form;
  }

  /** Returns the next operation, which may be invalid, or empty at the end of the input. */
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

  /**
   * Returns the given line joined with the following lines, up to the line that closes all open
   * brackets.
   */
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
      // Skipped lines get a line break too, to keep the parser's line numbers correct.
      text.append('\n');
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

  /**
   * Returns the next line of the current JSON value, or null if the value is truncated. Operations
   * contain no nested objects, so outside an array, a line that opens an object starts the next
   * operation.
   */
  private @Nullable String nextWithin(StringBuilder open) throws IOException {
    String line;
    try {
      line = input.next().orElse(null);
    } catch (TextLines.BadLineException e) {
      if (open.indexOf("[") < 0) {
        throw e;
      }
      // Abort, because the array's remaining elements must not run as independent operations.
      throw new IOException(e.getMessage(), e);
    }
    if (line != null && open.indexOf("[") < 0 && line.stripLeading().startsWith("{")) {
      held = line;
      return null;
    }
    return line;
  }

  /** Updates the stack of open brackets for one line. A JSON string never spans lines. */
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
