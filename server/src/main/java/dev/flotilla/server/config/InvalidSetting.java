package dev.flotilla.server.config;

/**
 * Thrown by a configuration record when one of its keys has an invalid value. {@link ConfigBinder}
 * catches the exception and adds the value's origin, such as the file and line.
 */
public final class InvalidSetting extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** The key's path, relative to the record that throws. */
  final String key;

  final String problem;

  InvalidSetting(String key, String problem) {
    super(key + ": " + problem);
    this.key = key;
    this.problem = problem;
  }

  public static void throwUnless(boolean valid, String key, String problem) {
    if (!valid) {
      throw new InvalidSetting(key, problem);
    }
  }
}
