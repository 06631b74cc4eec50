package dev.flotilla.text;

import java.util.Locale;

/** Reads {@code true}, {@code yes}, {@code on}, {@code 1} and their opposites, in any case. */
public final class Booleans {
  public static final String FORM = "true or false (or yes, no, on, off, 1, 0)";

  private Booleans() {}

  /**
   * @throws InvalidValueException for any other text, also an empty one
   */
  public static boolean parse(String text) {
    return switch (InvalidValueException.stripped(FORM, text).toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default -> throw new InvalidValueException(FORM, text, "");
    };
  }
}
