package dev.flotilla.common.text;

/**
 * Thrown when a text cannot be parsed as the expected kind of value. The message quotes the text,
 * and shows valid examples.
 */
public final class InvalidValueException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** The maximum length of a value, which bounds a parser's work and the length of a message. */
  private static final int MAX_CHARS = 80;

  private final String inputDescription;
  private final String reason;

  /**
   * Creates the exception. {@code expected} is a phrase such as {@code a duration such as 2s}, and
   * {@code reason} may be empty.
   */
  public InvalidValueException(String expected, String text, String reason) {
    super("expected " + expected + ", " + inputDescription(text, reason));
    this.inputDescription = inputDescription(text, reason);
    this.reason = reason;
  }

  /** Returns the end of the message, such as {@code found "1M"; ...}, without the examples. */
  public String inputDescription() {
    return inputDescription;
  }

  private static String inputDescription(String text, String reason) {
    return "found " + quote(text) + (reason.isEmpty() ? "" : "; " + reason);
  }

  String reason() {
    return reason;
  }

  /** Returns the stripped text, or throws if it is too long to be a value. */
  static String stripAndCheckLength(String expected, String text) {
    String value = text.strip();
    if (value.length() > MAX_CHARS) {
      throw new InvalidValueException(expected, value, "");
    }
    return value;
  }

  private static String quote(String text) {
    String shown = text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "..." : text;
    return '"' + OneLine.printable(shown) + '"';
  }
}
