package dev.flotilla.launcher.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The source of each key's value: a line of the file, a flag or an environment variable. Keys are
 * paths, as in {@code nodes.n1.grpc}. A missing key has the origin of its section.
 */
final class SettingOrigins {
  private final String file;
  private final Map<String, String> origins = new HashMap<>();

  SettingOrigins(String file) {
    this.file = file;
  }

  void put(String path, String origin) {
    origins.put(path, origin);
  }

  ConfigException error(String path, String problem) {
    return new ConfigException(origins.getOrDefault(path, file), path + ": " + problem);
  }

  /** All valid keys, including those of the list items in the file. */
  Set<String> paths() {
    return new TreeSet<>(origins.keySet());
  }
}
