package dev.flotilla.server.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Values that replace those of the cluster file. Every key has a path ({@code timings.heartbeat},
 * {@code nodes.n1.grpc.listen}). The flag {@code --set path=value} takes precedence over the
 * environment variable {@code FLOTILLA_TIMINGS_HEARTBEAT}.
 */
public final class Overrides {
  private static final String PREFIX = "FLOTILLA_";

  /** Variables that other parts of the program read; they are not keys of the file. */
  private static final Set<String> RESERVED =
      Set.of(
          "FLOTILLA_JAVA_OPTS",
          "FLOTILLA_MEMORY",
          "FLOTILLA_PREPARED",
          "FLOTILLA_REHEARSAL",
          "FLOTILLA_START_CACHE",
          "FLOTILLA_SUPERVISED",
          "FLOTILLA_BACKUP_KEY",
          "FLOTILLA_BACKUP_SSE",
          "FLOTILLA_BACKUP_SSE_KMS_KEY",
          "FLOTILLA_BALANCER",
          "FLOTILLA_CA",
          "FLOTILLA_CERT",
          "FLOTILLA_CLUSTER",
          "FLOTILLA_LOG_LEVEL",
          "FLOTILLA_LOG_OUTPUT",
          "FLOTILLA_NODE_GRPC",
          "FLOTILLA_NODE_HTTP",
          "FLOTILLA_NODE_LISTEN",
          "FLOTILLA_NODE_ZONE",
          "FLOTILLA_TOKEN");

  private final Map<String, String> flags;
  private final Map<String, String> environment;
  private Set<String> knownPaths = Set.of();

  record Value(String where, String text) {}

  private Overrides(Map<String, String> flags, Map<String, String> environment) {
    this.flags = flags;
    this.environment = environment;
  }

  public static Overrides none() {
    return new Overrides(Map.of(), Map.of());
  }

  /**
   * @param sets of the form {@code path=value}
   * @param environment of the process
   */
  public static Overrides of(List<String> sets, Map<String, String> environment) {
    Map<String, String> flags = new LinkedHashMap<>();
    for (String set : sets) {
      int equals = set.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException(
            "--set " + set, "expected path=value, as in timings.heartbeat=50ms");
      }
      flags.put(set.substring(0, equals), set.substring(equals + 1));
    }
    Map<String, String> ours = new TreeMap<>();
    environment.forEach((name, value) -> {
      if (name.startsWith(PREFIX) && !RESERVED.contains(name)) {
        ours.put(name, value);
      }
    });
    return new Overrides(flags, ours);
  }

  /** Whether a flag or a variable sets this key, perhaps to nothing. */
  public boolean sets(String path) {
    return at(path) != null;
  }

  /** The override for a path; null = none. */
  @Nullable Value at(String path) {
    String flag = flags.get(path);
    if (flag != null) {
      return new Value("--set " + path, flag);
    }
    String name = variable(path);
    String value = environment.get(name);
    return value == null ? null : new Value("environment variable " + name, value);
  }

  /**
   * @throws ConfigException when a flag names no key
   */
  void rejectUnknownFlags(Set<String> paths) {
    knownPaths = paths;
    for (String path : flags.keySet()) {
      if (!paths.contains(path)) {
        throw new ConfigException(
            "--set " + path, "there is no such key" + DidYouMean.hint(path, paths));
      }
    }
  }

  /**
   * {@code FLOTILLA_} variables that match no key. They are not errors, because orchestrators set
   * such variables for a service called flotilla.
   */
  public List<String> unusedVariables() {
    Set<String> known = knownPaths.stream().map(Overrides::variable).collect(Collectors.toSet());
    return environment.keySet().stream().filter(name -> !known.contains(name)).toList();
  }

  static String variable(String path) {
    return PREFIX + path.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_");
  }
}
