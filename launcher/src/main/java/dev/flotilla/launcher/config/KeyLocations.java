package dev.flotilla.launcher.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The source of each key's value: a line of the file, a flag or an environment variable. Keys are
 * paths, as in {@code nodes.n1.grpc}. A missing key has the place of its section.
 */
final class KeyLocations {
  private final String file;
  private final Map<String, String> places = new HashMap<>();

  KeyLocations(String file) {
    this.file = file;
  }

  void put(String path, String place) {
    places.put(path, place);
  }

  ConfigException error(String path, String problem) {
    return new ConfigException(places.getOrDefault(path, file), path + ": " + problem);
  }

  /** All valid keys, including those of the list items in the file. */
  Set<String> paths() {
    return new TreeSet<>(places.keySet());
  }
}
