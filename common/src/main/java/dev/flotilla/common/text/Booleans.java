package dev.flotilla.common.text;

import java.util.Locale;

/** Parses {@code true}, {@code yes}, {@code on}, {@code 1} and their opposites, ignoring case. */
public final class Booleans {
  public static final String EXPECTED_FORMAT = "true or false (or yes, no, on, off, 1, 0)";

  private Booleans() {}

  /** Parses a boolean, or throws {@link InvalidValueException}. */
  public static boolean parse(String text) {
    return switch (InvalidValueException.stripAndCheckLength(EXPECTED_FORMAT, text)
        .toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default -> throw new InvalidValueException(EXPECTED_FORMAT, text, "");
    };
  }
}
