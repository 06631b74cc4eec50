package dev.flotilla.launcher.data;

import dev.flotilla.common.text.TextLines;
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
  private static final Pattern JSON_START = Pattern.compile("\\s*(\\{|\\[\\s*(\\{|$))");

  private final TextLines input;
  private final BatchLine.Syntax syntax;
  private final Deque<BatchLine> parsed = new ArrayDeque<>();

  /** A line that was read ahead and turned out to begin the next JSON value, or null. */
  private @Nullable String lookahead;

  OperationReader(InputStream in, BatchLine.Syntax syntax) throws IOException {
    this.input = new TextLines(in, BatchLine.MAX_BYTES);
    this.syntax = syntax;
  }

  /** Returns the next operation, which may be invalid, or empty at the end of the input. */
  Optional<BatchLine> next() throws IOException {
    while (parsed.isEmpty()) {
      try {
        Optional<String> line = lookahead == null ? input.next() : Optional.of(lookahead);
        lookahead = null;
        if (line.isEmpty()) {
          return Optional.empty();
        }
        long number = input.lineNumber();
        String text = syntax == BatchLine.Syntax.TEXT ? line.get() : readJsonValue(line.get());
        parsed.addAll(BatchLine.parse(number, text, syntax));
      } catch (TextLines.BadLineException e) {
        parsed.add(BatchLine.invalid(input.lineNumber(), "It " + e.problem() + "."));
      }
    }
    return Optional.of(parsed.remove());
  }

  /** Joins the line with the following ones, up to the line that closes all open brackets. */
  private String readJsonValue(String first) throws IOException {
    if (!JSON_START.matcher(first).lookingAt()) {
      return first;
    }
    long number = input.lineNumber();
    StringBuilder openBrackets = new StringBuilder();
    trackBrackets(first, openBrackets);
    if (openBrackets.isEmpty()) {
      return first;
    }
    StringBuilder text = new StringBuilder(first);
    while (!openBrackets.isEmpty()) {
      String line = readContinuation(openBrackets);
      if (line == null) {
        break;
      }
      // Skipped lines get a line break too, to keep the parser's line numbers correct.
      text.append('\n');
      if (!BatchLine.isSkipped(line)) {
        trackBrackets(line, openBrackets);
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
  private @Nullable String readContinuation(StringBuilder openBrackets) throws IOException {
    String line;
    try {
      line = input.next().orElse(null);
    } catch (TextLines.BadLineException e) {
      if (openBrackets.indexOf("[") < 0) {
        throw e;
      }
      // The bad line is inside an array. Stop reading altogether: if only this line were reported
      // as invalid, the array's remaining lines would be read, and run, as independent operations.
      throw new IOException(e.getMessage(), e);
    }
    if (line != null && openBrackets.indexOf("[") < 0 && line.stripLeading().startsWith("{")) {
      lookahead = line;
      return null;
    }
    return line;
  }

  /** Updates the stack of open brackets for one line. A JSON string never spans lines. */
  private static void trackBrackets(String line, StringBuilder openBrackets) {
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
        openBrackets.append(c);
      } else if ((c == '}' || c == ']') && !openBrackets.isEmpty()) {
        openBrackets.setLength(openBrackets.length() - 1);
      }
    }
  }
}
