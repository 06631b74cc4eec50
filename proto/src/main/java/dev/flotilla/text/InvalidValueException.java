package dev.flotilla.text;

/** A text is not a value of the wanted kind. The message names it, and shows valid examples. */
public final class InvalidValueException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** No value is longer, so a parser's work and a message's length are limited. */
  private static final int MAX_CHARS = 80;

  private final String found;
  private final String why;

  /**
   * @param form what is expected, as in {@code a duration such as 2s}
   * @param why empty when the form says enough
   */
  public InvalidValueException(String form, String text, String why) {
    super("expected " + form + ", " + found(text, why));
    this.found = found(text, why);
    this.why = why;
  }

  /** The end of the message, as in {@code found "1M"; ...}, for a caller with its own examples. */
  public String found() {
    return found;
  }

  private static String found(String text, String why) {
    return "found " + quoted(text) + (why.isEmpty() ? "" : "; " + why);
  }

  String why() {
    return why;
  }

  /** The text without the white space around it. Throws if that is too long to be a value. */
  static String stripped(String form, String text) {
    String value = text.strip();
    if (value.length() > MAX_CHARS) {
      throw new InvalidValueException(form, value, "");
    }
    return value;
  }

  /** A message is one line, and must not control the terminal that shows it. */
  private static String quoted(String text) {
    StringBuilder shown = new StringBuilder("\"");
    text.codePoints()
        .limit(MAX_CHARS)
        .forEach(c -> shown.appendCodePoint(Character.isISOControl(c) ? '?' : c));
    return shown.append(shown.length() <= text.length() ? "...\"" : "\"").toString();
  }
}
