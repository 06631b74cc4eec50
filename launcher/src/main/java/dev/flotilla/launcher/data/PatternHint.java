package dev.flotilla.launcher.data;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Provides a hint for a pattern, such as {@code acct/*}, given as a literal key or prefix. */
final class PatternHint {
  private static final Pattern WILDCARD = Pattern.compile("[*?]|%$");

  private PatternHint() {}

  /** Returns the hint, or empty if the text has no wildcard. */
  static Optional<String> of(String text) {
    Matcher wildcard = WILDCARD.matcher(text);
    if (!wildcard.find()) {
      return Optional.empty();
    }
    String explanation = text + " is plain text, not a pattern.";
    return Optional.of(
        OneLine.printable(
            wildcard.start() == 0
                ? explanation + " Keys are selected only by how they begin."
                : explanation + " Try the prefix " + text.substring(0, wildcard.start()) + "."));
  }

  static void print(String prefix, Terminal terminal, ClientOptions options) {
    of(prefix)
        .map(hint -> options.json() ? Json.text(Json.object("note", hint)) : "note: " + hint)
        .ifPresent(terminal::printErr);
  }
}
