package dev.flotilla.server.config;

/**
 * An invalid value of a key, thrown by the record that contains it. {@link ConfigBinder} adds where
 * the value came from.
 */
public final class InvalidSetting extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** The key's path, starting at the record that throws. */
  final String key;

  final String problem;

  InvalidSetting(String key, String problem) {
    super(key + ": " + problem);
    this.key = key;
    this.problem = problem;
  }

  public static void unless(boolean valid, String key, String problem) {
    if (!valid) {
      throw new InvalidSetting(key, problem);
    }
  }
}
