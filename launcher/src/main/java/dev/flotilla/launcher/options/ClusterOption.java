package dev.flotilla.launcher.options;

import dev.flotilla.common.text.Failures;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.common.text.Urls;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --cluster} option: a data directory, a cluster file, or a balancer's URL. */
public final class ClusterOption {
  private static final String DEFAULT_DIRECTORY = "flotilla-data";
  private static final String CLUSTER_VARIABLE = "FLOTILLA_CLUSTER";
  private static final String DEFAULT_BALANCER = "127.0.0.1:" + LocalLayout.BALANCER_PORT;

  @Option(
      names = {"-c", "--cluster", "--data-dir"},
      paramLabel = "CLUSTER",
      description =
          "The cluster: its data directory, its cluster file, or the URL of a balancer. Default: FLOTILLA_CLUSTER if set, else ./flotilla-data, else /etc/flotilla/cluster.yaml.")
  private @Nullable String cluster;

  // Names a cluster file. If combined with --data-dir, it takes precedence.

  @Option(names = "--config", hidden = true)
  private @Nullable String config;

  private final Map<String, String> environment;
  private final Path installedFile;
  private final BooleanSupplier isDefaultPortLive;

  public ClusterOption() {
    this(System.getenv());
  }

  ClusterOption(Map<String, String> environment) {
    this(environment, Installation.CLUSTER_FILE, () -> HttpProbe.isLiveBalancer(DEFAULT_BALANCER));
  }

  ClusterOption(
      Map<String, String> environment, Path installedFile, BooleanSupplier isDefaultPortLive) {
    this.isDefaultPortLive = isDefaultPortLive;
    this.environment = environment;
    this.installedFile = installedFile;
  }

  /** Returns the cluster that an option or {@code FLOTILLA_CLUSTER} specifies, if any. */
  private Optional<String> explicitValue() {
    String variable = environment.get(CLUSTER_VARIABLE);
    if (config == null && cluster == null && variable != null && variable.isEmpty()) {
      // The option was probably set from an unset variable, and the default may be the production
      // cluster.
      throw CommandFailure.usage(
          CLUSTER_VARIABLE + " is empty.", "Name the cluster in it, or unset it.");
    }
    return firstNonEmpty(config, cluster, variable);
  }

  private Optional<String> configuredValue() {
    return explicitValue().or(() -> firstNonEmpty(environment.get("FLOTILLA_DATA_DIR")));
  }

  private static Optional<String> firstNonEmpty(@Nullable String... texts) {
    for (String text : texts) {
      if (text != null && !text.isEmpty()) {
        return Optional.of(text);
      }
    }
    return Optional.empty();
  }

  private String effectiveValue() {
    return refuseUserInfo(configuredValue().orElse(DEFAULT_DIRECTORY));
  }

  /** Refuses an address with a password, before any message can repeat it. */
  private static String refuseUserInfo(String address) {
    if (Urls.hasUserInfo(address)) {
      throw CommandFailure.usage(
          "The address must not have a user or a password.",
          "Leave them out. A token goes into FLOTILLA_TOKEN or --token-file.");
    }
    return address;
  }

  /** Returns whether nothing names a cluster, and the default directory has none. */
  private boolean isUnspecified() {
    return configuredValue().isEmpty()
        && !Files.exists(Path.of(DEFAULT_DIRECTORY, DataDirectory.CONFIG_NAME));
  }

  /**
   * Returns whether the default port belongs to a cluster that is not the installed one, such as
   * one of {@code flotilla up} in another directory. Commands must not switch from that to
   * production.
   */
  private boolean hasOtherLocalCluster() {
    if (!isDefaultPortLive.getAsBoolean()) {
      return false;
    }
    ClusterConfig installed;
    try {
      installed = ClusterYaml.read(installedFile, Overrides.none());
    } catch (ServerException _) {
      // A file that this user cannot read must not hide the balancer that responds.
      return true;
    }
    return installed.security().tls() == null
        || ConfiguredBalancers.all(installed).stream()
            .map(each -> each.http().listen())
            .noneMatch(listen -> listen.isWildcard() && listen.port() == LocalLayout.BALANCER_PORT);
  }

  /**
   * Fails for another user's data directory, which would otherwise look as if it had no cluster.
   */
  private void requireAccess() {
    Path directory = Path.of(effectiveValue());
    if (Files.isDirectory(directory) && !Files.isExecutable(directory)) {
      throw CommandFailure.failed(
          "Permission denied: " + Failures.describeOwner(directory).orElse(effectiveValue()) + ".",
          "Run the command as that user, or name a balancer's URL with --cluster.");
    }
  }

  private boolean isUrl() {
    return effectiveValue().contains("://") || effectiveValue().matches("[^/]+:\\d+");
  }

  /**
   * Returns the balancer URL if one was given. Falls back to the default local port when the option
   * is absent, and neither the default directory nor the installed file describes a cluster.
   */
  public Optional<URI> balancer() {
    if (isUrl()) {
      return Optional.of(parseUrl(effectiveValue()));
    }
    // FLOTILLA_BALANCER applies only to commands that can use a balancer, so it may be set together
    // with FLOTILLA_DATA_DIR.
    Optional<String> variable = firstNonEmpty(environment.get("FLOTILLA_BALANCER"));
    if (explicitValue().isEmpty() && variable.isPresent()) {
      return variable.map(ClusterOption::parseUrl);
    }
    requireAccess();
    return isUnspecified() && (!Files.exists(installedFile) || hasOtherLocalCluster())
        ? Optional.of(URI.create("http://" + DEFAULT_BALANCER))
        : Optional.empty();
  }

  /** Returns the cluster file that the option specifies or, on a server, the installed one. */
  public Optional<Path> file() {
    return defaultsToInstalledFile() ? Optional.of(installedFile) : specifiedFile();
  }

  /** Returns whether nothing names a cluster, so that a server's installed file applies. */
  public boolean defaultsToInstalledFile() {
    return isUnspecified() && Files.exists(installedFile);
  }

  private Optional<Path> specifiedFile() {
    return !isUrl()
            && (effectiveValue().matches(".*\\.(ya?ml|json)")
                || Files.isRegularFile(Path.of(effectiveValue())))
        ? Optional.of(Path.of(effectiveValue()))
        : Optional.empty();
  }

  /** Returns the file or directory that names the cluster, for a command that takes no URL. */
  public Path location() {
    Path named = Path.of(effectiveValue());
    return named.endsWith(DataDirectory.CONFIG_NAME) ? named.resolveSibling("") : named;
  }

  /** Returns a local cluster's data directory. Fails for a URL or a user's own cluster file. */
  public Path directory() {
    Optional<Path> file = specifiedFile();
    if (isUrl() || file.filter(path -> !path.endsWith(DataDirectory.CONFIG_NAME)).isPresent()) {
      throw CommandFailure.usage(
          "This command is for a cluster on this machine: expected its data directory, found "
              + effectiveValue()
              + ".",
          "Name it with --cluster.");
    }
    requireAccess();
    return file.map(path -> path.resolveSibling("")).orElseGet(() -> Path.of(effectiveValue()));
  }

  /** Returns where this machine's processes write their logs. */
  public Path logDirectory() {
    return file().filter(path -> !path.endsWith(DataDirectory.CONFIG_NAME)).isPresent()
        ? config().logDirectory()
        : directory().resolve("logs");
  }

  /** Returns the specified file or directory's cluster file. Fails without one, or for a URL. */
  public Path configFile() {
    if (isUrl()) {
      throw CommandFailure.usage(
          "This command needs the addresses of the nodes, and "
              + effectiveValue()
              + " is a balancer.",
          "Name the cluster file or the data directory with --cluster.");
    }
    requireAccess();
    return file()
        .or(() ->
            Optional.of(Path.of(effectiveValue(), DataDirectory.CONFIG_NAME)).filter(Files::exists))
        .orElseThrow(this::noCluster);
  }

  public ClusterConfig config(Overrides overrides) {
    return ClusterYaml.read(configFile(), overrides);
  }

  /** Reads the configuration with the overrides of the environment and the running cluster. */
  public ClusterConfig config() {
    return config(withRunningOverrides(Overrides.of(List.of(), System.getenv())));
  }

  /** Returns the given overrides layered over those of the running {@code flotilla up}, if any. */
  public Overrides withRunningOverrides(Overrides overrides) {
    Path file = configFile();
    if (!DataDirectory.isManaged(file)) {
      return overrides;
    }
    try {
      return ProcessFile.read(file.resolveSibling(""))
          .map(running -> overrides.inherit(running.activeOverrides()))
          .orElse(overrides);
    } catch (CommandFailure damaged) {
      return overrides; // Commands that depend on cluster.json report the damage.
    }
  }

  public CommandFailure noCluster() {
    return CommandFailure.failed(
        "No cluster runs from " + effectiveValue() + ".",
        "Start one with: flotilla up (or say which cluster with --cluster).");
  }

  /** Returns the option to append to suggested commands, with a leading space, if it is needed. */
  public String commandSuffix() {
    return explicitValue().isEmpty() || effectiveValue().equals(environment.get(CLUSTER_VARIABLE))
        ? ""
        : " --cluster " + ShellWords.quote(effectiveValue());
  }

  /** Parses {@code http://host:port}, {@code https://host} or {@code host:port}, or fails. */
  public static URI parseUrl(String address) {
    String url = refuseUserInfo(address).contains("://") ? address : "http://" + address;
    try {
      URI uri = URI.create(url.endsWith("/") ? url.substring(0, url.length() - 1) : url);
      if (uri.getHost() != null && List.of("http", "https").contains(uri.getScheme())) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      // Fall through to the usage error.
    }
    throw CommandFailure.usage(
        "Expected a URL such as http://127.0.0.1:8080, found " + address, "");
  }
}
