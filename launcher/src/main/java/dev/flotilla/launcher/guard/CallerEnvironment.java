package dev.flotilla.launcher.guard;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Restores the environment in which the user called {@code flotilla}, for the command that the
 * {@link Guard} runs. The start script changes variables such as {@code JAVA_HOME}, so it first
 * saves each entry {@code NAME=VALUE} in a variable {@code FLOTILLA_CALLER_N}.
 */
final class CallerEnvironment {
  static final String TOKEN_VARIABLE = "FLOTILLA_FENCING_TOKEN";
  private static final String SAVED_PREFIX = "FLOTILLA_CALLER_";

  private CallerEnvironment() {}

  /** Removes the user's JVM options from the guard, if they can be restored for the command. */
  static void removeJavaOptions(Map<String, String> environment) {
    if (environment.containsKey(SAVED_PREFIX + "COUNT")) {
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
          .forEach(environment::remove);
    }
  }

  /**
   * Replaces the environment with the saved one, plus the lock's fencing token. Changes nothing if
   * Flotilla was started without the script.
   */
  static void restore(Map<String, String> environment) {
    if (!environment.containsKey(SAVED_PREFIX + "COUNT")) {
      return;
    }
    Map<String, String> original = new HashMap<>();
    for (int i = Integer.parseInt(environment.get(SAVED_PREFIX + "COUNT")) - 1; i >= 0; i--) {
      String[] entry = environment.getOrDefault(SAVED_PREFIX + i, "").split("=", 2);
      if (entry.length == 2) {
        original.put(entry[0], entry[1]);
      }
    }
    original.put(TOKEN_VARIABLE, environment.getOrDefault(TOKEN_VARIABLE, ""));
    // Change only the entries that differ, so that the others keep bytes that are not UTF-8.
    environment.keySet().removeIf(name -> !original.containsKey(name));
    original.forEach((name, value) -> {
      if (!value.equals(environment.get(name))) {
        environment.put(name, value);
      }
    });
  }
}
