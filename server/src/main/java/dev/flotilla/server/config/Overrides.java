package dev.flotilla.server.config;

import dev.flotilla.text.DidYouMean;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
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

  /** Not a process's own certificate, and nothing that opens a port or founds a group. */
  private static final Pattern OF_NODES =
      Pattern.compile("cluster|data-dir|(nodes|groups)\\..*|tls(\\.(?!certificate|key).*)?");

  private final Map<String, String> flags;
  private final Map<String, String> environment;
  private final Map<String, String> ofCluster;
  private Set<String> knownPaths = Set.of();

  record Value(String where, String text) {}

  private Overrides(
      Map<String, String> flags, Map<String, String> environment, Map<String, String> ofCluster) {
    this.ofCluster = ofCluster;
    this.flags = flags;
    this.environment = environment;
  }

  public static Overrides none() {
    return new Overrides(Map.of(), Map.of(), Map.of());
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
    return new Overrides(flags, ours, Map.of());
  }

  /**
   * The overrides that another process needs to find the cluster's nodes and be accepted by them,
   * by path. A variable that a flag has replaced is listed under its own name, so that {@link
   * #over} can ignore it too. The overrides are known once a file has been read with these
   * overrides.
   */
  public Map<String, String> ofNodes() {
    Map<String, String> values = new TreeMap<>();
    for (String path : knownPaths) {
      if (!OF_NODES.matcher(path).matches()) {
        continue;
      }
      Value value = at(path);
      if (value != null) {
        values.put(path, value.text());
      }
      String variable = environment.get(variable(path));
      if (variable != null && (flags.containsKey(path) || isReplacedByWholeAddress(path))) {
        values.put(variable(path), variable);
      }
    }
    return values;
  }

  /**
   * Adds the {@link #ofNodes} of a running cluster. Flags and variables win, also when they give an
   * address whole and the cluster in parts. Variables that the cluster was started with are left
   * out, because its flags may have replaced them.
   */
  public Overrides over(Map<String, String> running) {
    Map<String, String> variables = new TreeMap<>(environment);
    running.forEach(
        (key, value) -> variables.remove(key.startsWith(PREFIX) ? key : variable(key), value));
    Overrides own = new Overrides(flags, variables, Map.of());
    Map<String, String> rest = new TreeMap<>(running);
    rest.keySet().removeIf(path -> own.sets(wholeAddress(path)));
    return new Overrides(flags, variables, rest);
  }

  private static String wholeAddress(String path) {
    return path.replaceFirst("\\.(listen|advertise)$", "");
  }

  /**
   * Whether a flag for a whole address replaces the variable for this part of it. A variable for
   * {@code advertise} completes the flag instead if it stands alone, or if the flag is a wildcard.
   */
  private boolean isReplacedByWholeAddress(String path) {
    String whole = wholeAddress(path);
    String flag = flags.get(whole);
    return flag != null
        && (flag.isEmpty()
            || path.endsWith(".listen")
            || (environment.containsKey(variable(whole + ".listen"))
                && HostPort.parse(flag).filter(HostPort::isWildcard).isEmpty()));
  }

  /** Whether a flag or a variable sets this key, perhaps to nothing. */
  public boolean sets(String path) {
    return at(path) != null;
  }

  /**
   * Redirects the overrides of the ports in {@code balancer} to a listed balancer; null = drops
   * them.
   */
  Overrides withPortsOf(@Nullable String listed) {
    Map<String, String> newFlags = new LinkedHashMap<>(flags);
    Map<String, String> variables = new TreeMap<>(environment);
    for (String port : List.of("http", "etcd", "redis", "redis-stale", "redis-sentinel")) {
      for (String key : List.of(port, port + ".listen", port + ".advertise")) {
        String flag = newFlags.remove("balancer." + key);
        String value = variables.remove(variable("balancer." + key));
        if (listed != null) {
          newFlags.computeIfAbsent("balancers." + listed + "." + key, _ -> flag);
          variables.computeIfAbsent(variable("balancers." + listed + "." + key), _ -> value);
        }
      }
    }
    return new Overrides(newFlags, variables, ofCluster);
  }

  /** The override for a path; null = none. */
  @Nullable Value at(String path) {
    String flag = flags.get(path);
    if (flag != null) {
      return new Value("--set " + path, flag);
    }
    String name = variable(path);
    String value = environment.get(name);
    if (value != null && !isReplacedByWholeAddress(path)) {
      return new Value("environment variable " + name, value);
    }
    String running = ofCluster.get(path);
    return running == null ? null : new Value("the running cluster's " + path, running);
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
