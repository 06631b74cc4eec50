package dev.flotilla.launcher.data;

import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.function.Consumer;

/**
 * Prints warnings about input lines that are valid but probably do not do what the user intended.
 * Warnings after the first ten are only counted, and the count is printed on close.
 */
final class LineWarnings implements AutoCloseable {
  private static final int MAX_PRINTED = 10;

  private final Consumer<String> print;
  private long count;

  LineWarnings(Consumer<String> print) {
    this.print = print;
  }

  static LineWarnings onStandardError(Terminal terminal, ClientOptions options) {
    return new LineWarnings(text ->
        terminal.printErr(
            options.json() ? Json.text(Json.object("warning", text)) : "warning: " + text));
  }

  void add(long line, String warning) {
    if (++count <= MAX_PRINTED) {
      print.accept("Line " + line + ": " + warning);
    }
  }

  @Override
  public void close() {
    long suppressed = count - MAX_PRINTED;
    if (suppressed > 0) {
      print.accept(
          "%,d more %s such a warning."
              .formatted(suppressed, suppressed == 1 ? "line has" : "lines have"));
    }
  }
}
