package dev.flotilla.server.config;

import dev.flotilla.common.text.DidYouMean;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Command-line flags and environment variables that override values of the cluster file. Every key
 * has a path, such as {@code timings.heartbeat} or {@code nodes.n1.grpc.listen}. The flag {@code
 * --set path=value} takes precedence over the environment variable, such as {@code
 * FLOTILLA_TIMINGS_HEARTBEAT}. An address can be set as a whole or through its {@code listen} and
 * {@code advertise} parts.
 */
public final class Overrides {
  private static final String PREFIX = "FLOTILLA_";

  /** Environment variables that other parts of the program read, and that override no key. */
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

  /**
   * The paths whose overrides other processes inherit. The pattern excludes a process's own
   * certificate, and the settings that would make the inheriting process open a port or bootstrap a
   * group.
   */
  private static final Pattern INHERITABLE_PATHS =
      Pattern.compile(
          "cluster|data-dir|secret-file|(nodes|groups)\\..*|tls(\\.(?!certificate|key).*)?");

  /** Matches {@code NAME=value} of the variables that Kubernetes sets for each Service. */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "\\w+_(SERVICE_(HOST|PORT\\w*)=|PORT=(tcp|udp|sctp)://|PORT_\\d+_(TCP|UDP|SCTP)\\w*=).*");

  /** Matches the names that can only be meant as a setting, even if they resemble none. */
  private static final Pattern SETTING_NAME =
      Pattern.compile(
          "(?i)(BALANCERS?|TLS|NODES|GROUPS|TIMINGS|LIMITS|READS|PLACEMENT|ACCESS|AUDIT|JWT)([^A-Z].*)?");

  private final Map<String, String> flags;
  private final Map<String, String> environment;

  /** The overrides with which a running cluster was started, which have the lowest precedence. */
  private final Map<String, String> inherited;

  /** Whether a misspelt variable is an error. */
  private final boolean isStrict;

  private Set<String> knownPaths = Set.of();

  /** An override's text, and a description of where it came from for error messages. */
  record Value(String where, String text) {}

  private Overrides(
      Map<String, String> flags,
      Map<String, String> environment,
      Map<String, String> inherited,
      boolean isStrict) {
    this.isStrict = isStrict;
    this.inherited = inherited;
    this.flags = flags;
    this.environment = environment;
  }

  public static Overrides none() {
    return new Overrides(Map.of(), Map.of(), Map.of(), /* isStrict= */ false);
  }

  /** Parses the {@code path=value} arguments of the {@code --set} flags, and the environment. */
  public static Overrides of(List<String> assignments, Map<String, String> environment) {
    Map<String, String> flags = new LinkedHashMap<>();
    for (String set : assignments) {
      int equals = set.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException(
            "--set " + set, "expected path=value, as in timings.heartbeat=50ms");
      }
      flags.put(set.substring(0, equals), set.substring(equals + 1));
    }
    Map<String, String> variables = new TreeMap<>();
    environment.forEach((name, value) -> {
      if (hasPrefix(name)
          && !RESERVED.contains(name)
          && !SERVICE_LINK.matcher(name + "=" + value).matches()) {
        variables.put(name, value);
      }
    });
    return new Overrides(flags, variables, Map.of(), /* isStrict= */ false);
  }

  /** Returns whether a variable begins with the prefix, or with a misspelling of it. */
  private static boolean hasPrefix(String name) {
    return DidYouMean.closestMatch(name.substring(0, name.indexOf('_') + 1), List.of(PREFIX))
        .isPresent();
  }

  /**
   * Returns a copy that refuses a misspelt variable, as a server must: without the setting that was
   * meant, it might let everybody in.
   */
  public Overrides forServer() {
    return new Overrides(flags, environment, inherited, /* isStrict= */ true);
  }

  /**
   * Returns, by path, the overrides that another process needs to find the cluster's nodes and be
   * accepted by them. A variable that a flag has superseded is listed under the variable's name, so
   * that {@link #inherit} can ignore it too. The result is empty until a file has been read with
   * these overrides.
   */
  public Map<String, String> inheritable() {
    Map<String, String> values = new TreeMap<>();
    for (String path : knownPaths) {
      if (!INHERITABLE_PATHS.matcher(path).matches()) {
        continue;
      }
      Value value = get(path);
      if (value != null) {
        values.put(path, value.text());
      }
      String variable = environment.get(variableName(path));
      if (variable != null && (flags.containsKey(path) || isReplacedByWholeAddress(path))) {
        values.put(variableName(path), variable);
      }
    }
    return values;
  }

  /**
   * Returns a copy that falls back to the {@link #inheritable} overrides of a running cluster. This
   * process's flags and variables take precedence, even if they set an address as a whole and the
   * cluster set its parts. The exception is a variable with which the cluster was also started. If
   * one of the cluster's flags superseded that variable, applying it here would give a value that
   * the cluster does not use, so it is dropped.
   */
  public Overrides inherit(Map<String, String> running) {
    Map<String, String> variables = new TreeMap<>(environment);
    running.forEach(
        (key, value) -> variables.remove(key.startsWith(PREFIX) ? key : variableName(key), value));
    Overrides own = new Overrides(flags, variables, Map.of(), isStrict);
    Map<String, String> remaining = new TreeMap<>(running);
    remaining.keySet().removeIf(path -> own.contains(wholeAddress(path)));
    return new Overrides(flags, variables, remaining, isStrict);
  }

  private static String wholeAddress(String path) {
    return path.replaceFirst("\\.(listen|advertise)$", "");
  }

  /**
   * Returns whether a flag for a whole address supersedes the variable for the given part of that
   * address. An {@code advertise} variable complements the flag instead if there is no {@code
   * listen} variable, or if the flag is a wildcard address.
   */
  private boolean isReplacedByWholeAddress(String path) {
    String whole = wholeAddress(path);
    String flag = flags.get(whole);
    return flag != null
        && (flag.isEmpty()
            || path.endsWith(".listen")
            || (environment.containsKey(variableName(whole + ".listen"))
                && HostPort.parse(flag).filter(HostPort::isWildcard).isEmpty()));
  }

  /** Returns whether the key is overridden, possibly with an empty value. */
  public boolean contains(String path) {
    return get(path) != null;
  }

  /**
   * Returns a copy in which the port overrides of the {@code balancer} section apply to the named
   * entry of the {@code balancers} list, or are dropped if the name is null.
   */
  Overrides withPortsOf(@Nullable String balancerName) {
    Map<String, String> newFlags = new LinkedHashMap<>(flags);
    Map<String, String> variables = new TreeMap<>(environment);
    for (String port : List.of("http", "etcd", "redis", "redis-stale", "redis-sentinel")) {
      for (String key : List.of(port, port + ".listen", port + ".advertise")) {
        String flag = newFlags.remove("balancer." + key);
        String value = variables.remove(variableName("balancer." + key));
        if (balancerName != null) {
          newFlags.computeIfAbsent("balancers." + balancerName + "." + key, _ -> flag);
          variables.computeIfAbsent(
              variableName("balancers." + balancerName + "." + key), _ -> value);
        }
      }
    }
    return new Overrides(newFlags, variables, inherited, isStrict);
  }

  /** Returns the override for a path, or null if there is none. */
  @Nullable Value get(String path) {
    String flag = flags.get(path);
    if (flag != null) {
      return new Value("--set " + path, flag);
    }
    String name = variableName(path);
    String value = environment.get(name);
    if (value != null && !isReplacedByWholeAddress(path)) {
      return new Value("environment variable " + name, value);
    }
    String running = inherited.get(path);
    return running == null ? null : new Value("the running cluster's " + path, running);
  }

  /** Records the valid key paths. Throws a {@link ConfigException} for an override of another. */
  void rejectUnknownKeys(Set<String> paths) {
    knownPaths = paths;
    for (String path : flags.keySet()) {
      if (!paths.contains(path)) {
        throw new ConfigException(
            "--set " + path, "there is no such key" + DidYouMean.hint(path, paths));
      }
    }
    if (isStrict) {
      unknownVariables().forEach(this::rejectIfMisspelt);
    }
  }

  private void rejectIfMisspelt(String variable) {
    String name = variable.substring(variable.indexOf('_') + 1);
    // Single words such as CLUSTER or ADMIN are too close to other programs' variables.
    List<String> settings =
        knownPaths.stream()
            .map(path -> variableName(path).substring(PREFIX.length()))
            .filter(setting -> setting.contains("_"))
            .toList();
    Optional<String> meant = DidYouMean.closestMatch(name, settings);
    if (meant.isPresent() || SETTING_NAME.matcher(name).matches()) {
      throw new ConfigException(
          "environment variable " + variable,
          "there is no such setting"
              + meant.map(setting -> " (did you mean " + PREFIX + setting + "?)").orElse(""));
    }
  }

  /**
   * Returns the {@code FLOTILLA_} variables that match no key. Those that resemble no setting are
   * not errors, because they may be another program's.
   */
  public List<String> unusedVariables() {
    return unknownVariables().stream().filter(name -> name.startsWith(PREFIX)).toList();
  }

  private List<String> unknownVariables() {
    Set<String> known =
        knownPaths.stream().map(Overrides::variableName).collect(Collectors.toSet());
    return environment.keySet().stream().filter(name -> !known.contains(name)).toList();
  }

  static String variableName(String path) {
    return PREFIX + path.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_");
  }
}
