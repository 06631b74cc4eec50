package dev.flotilla.launcher.options;

import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import picocli.CommandLine.Option;

/** The {@code --output} option, which selects text or JSON output. */
public final class OutputOption {
  public enum Format {
    text,
    json
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text or json (one document per line). Default: text.")
  private Format format = Format.text;

  public boolean json() {
    return format == Format.json;
  }

  /** Prints the document as JSON with {@code -o json}, and the lines of text otherwise. */
  public void print(Terminal terminal, Object document, String... text) {
    terminal.line(json() ? Json.text(document) : String.join(System.lineSeparator(), text));
  }
}
