package dev.flotilla.launcher.guard;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The environment with which the user called {@code flotilla}. The start script changes variables
 * such as {@code JAVA_HOME} and {@code LC_ALL}, so it first saves each entry {@code NAME=VALUE} in
 * a variable {@code FLOTILLA_CALLER_N}.
 */
final class CallerEnvironment {
  static final String TOKEN = "FLOTILLA_FENCING_TOKEN";
  private static final String SAVED = "FLOTILLA_CALLER_";

  private CallerEnvironment() {}

  /** Keeps the caller's options for Java from the guard's JVM, if the command gets them back. */
  static void removeJavaOptions(Map<String, String> environment) {
    if (environment.containsKey(SAVED + "COUNT")) {
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
          .forEach(environment::remove);
    }
  }

  /** Keeps the fencing token. Changes nothing if Flotilla was started without the script. */
  static void restore(Map<String, String> environment) {
    if (!environment.containsKey(SAVED + "COUNT")) {
      return;
    }
    Map<String, String> original = new HashMap<>();
    for (int i = Integer.parseInt(environment.get(SAVED + "COUNT")) - 1; i >= 0; i--) {
      String[] entry = environment.getOrDefault(SAVED + i, "").split("=", 2);
      if (entry.length == 2) {
        original.put(entry[0], entry[1]);
      }
    }
    original.put(TOKEN, environment.getOrDefault(TOKEN, ""));
    // Entries that are not touched keep their bytes, also those that are not UTF-8.
    environment.keySet().removeIf(name -> !original.containsKey(name));
    original.forEach((name, value) -> {
      if (!value.equals(environment.get(name))) {
        environment.put(name, value);
      }
    });
  }
}
