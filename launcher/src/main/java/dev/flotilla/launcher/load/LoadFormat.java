package dev.flotilla.launcher.load;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.ShownKey;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.Locale;
import java.util.Optional;

/**
 * Formats numbers and names for {@code flotilla top} and {@code flotilla slow}. Clients choose the
 * names, so control characters are kept from reaching the terminal.
 */
final class LoadFormat {
  private static final int MAX_NAME_CHARS = 60;

  private LoadFormat() {}

  static String key(ShownKey name) {
    if (name.keyBase64() == null) {
      return "(a key that you may not read)";
    }
    return abbreviate(OneLine.of(name.key(), name.keyBase64()));
  }

  static String name(String text) {
    return abbreviate(OneLine.printable(text));
  }

  /** Abbreviates a long name in the middle, because long names mostly differ at the end. */
  private static String abbreviate(String text) {
    if (text.codePointCount(0, text.length()) <= MAX_NAME_CHARS) {
      return text;
    }
    int half = (MAX_NAME_CHARS - 3) / 2;
    return text.substring(0, text.offsetByCodePoints(0, half))
        + "..."
        + text.substring(text.offsetByCodePoints(text.length(), -half));
  }

  static String rate(double perSecond) {
    return String.format(
        Locale.ROOT, perSecond > 0 && perSecond < 9.95 ? "%.1f" : "%,.0f", perSecond);
  }

  static String time(long micros) {
    if (micros >= 999_500) {
      return String.format(Locale.ROOT, "%.1f s", micros / 1e6);
    }
    return String.format(Locale.ROOT, micros < 9_950 ? "%.2f ms" : "%.0f ms", micros / 1e3);
  }

  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Returns the warning, if any, that a report does not cover the operations of all balancers. */
  static Optional<String> warning(Terminal terminal, LoadSources sources) {
    return Optional.of(sources.warning())
        .filter(text -> !text.isEmpty())
        .map(text -> terminal.yellow(OneLine.printable(text)));
  }
}
