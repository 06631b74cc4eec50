package dev.flotilla.launcher.options;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --cluster} option, which selects the cluster that a command applies to. The value is a
 * data directory, a cluster file, or a balancer's URL.
 */
public final class ClusterOption {
  private static final String DEFAULT = "flotilla-data";
  private static final String VARIABLE = "FLOTILLA_CLUSTER";

  @Option(
      names = {"-c", "--cluster", "--data-dir"},
      paramLabel = "CLUSTER",
      description =
          "Which cluster: its data directory, its cluster file, or the URL of a balancer. Default: FLOTILLA_CLUSTER if set, else ./flotilla-data.")
  private @Nullable String given;

  // --balancer and --config are legacy options. If combined with --data-dir, they take precedence.
  @Option(
      names = {"-b", "--balancer"},
      hidden = true)
  private @Nullable String balancer;

  @Option(names = "--config", hidden = true)
  private @Nullable String config;

  private final Map<String, String> environment;

  public ClusterOption() {
    this(System.getenv());
  }

  ClusterOption(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Returns the cluster that an option or {@code FLOTILLA_CLUSTER} specifies, if any. */
  private Optional<String> named() {
    return firstOf(
        balancer == null || balancer.isEmpty() ? null : parse(balancer).toString(),
        config,
        given,
        environment.get(VARIABLE));
  }

  private Optional<String> chosen() {
    return named().or(() -> firstOf(environment.get("FLOTILLA_DATA_DIR")));
  }

  private static Optional<String> firstOf(@Nullable String... texts) {
    for (String text : texts) {
      if (text != null && !text.isEmpty()) {
        return Optional.of(text);
      }
    }
    return Optional.empty();
  }

  private String text() {
    return chosen().orElse(DEFAULT);
  }

  private boolean isDefault() {
    return chosen().isEmpty();
  }

  private boolean isUrl() {
    return text().contains("://") || text().matches("[^/]+:\\d+");
  }

  /**
   * Returns the balancer URL if one was given. Falls back to the default local port when the option
   * is absent and the default directory has no cluster.
   */
  public Optional<URI> balancer() {
    if (isUrl()) {
      return Optional.of(parse(text()));
    }
    // FLOTILLA_BALANCER applies only to commands that can use a balancer, so it may be set together
    // with FLOTILLA_DATA_DIR.
    Optional<String> variable = firstOf(environment.get("FLOTILLA_BALANCER"));
    if (named().isEmpty() && variable.isPresent()) {
      return variable.map(ClusterOption::parse);
    }
    return isDefault() && !Files.exists(Path.of(DEFAULT, DataDirectory.CONFIG_NAME))
        ? Optional.of(URI.create("http://127.0.0.1:" + LocalLayout.BALANCER_PORT))
        : Optional.empty();
  }

  /** Returns the cluster file, if the option specifies one. */
  public Optional<Path> file() {
    return !isUrl() && (text().matches(".*\\.(ya?ml|json)") || Files.isRegularFile(Path.of(text())))
        ? Optional.of(Path.of(text()))
        : Optional.empty();
  }

  /**
   * Returns the data directory of a cluster on this machine.
   *
   * @throws CommandFailure if the option is a URL or a user-maintained cluster file
   */
  public Path directory() {
    Optional<Path> file = file();
    if (isUrl() || file.filter(named -> !named.endsWith(DataDirectory.CONFIG_NAME)).isPresent()) {
      throw CommandFailure.usage(
          "This command is for a cluster on this machine: expected its data directory, found "
              + text()
              + ".",
          "Name it with --cluster.");
    }
    return file.map(named -> named.resolveSibling("")).orElseGet(() -> Path.of(text()));
  }

  /** Returns where this machine's processes write their logs. */
  public Path logDirectory() {
    return file().filter(named -> !named.endsWith(DataDirectory.CONFIG_NAME)).isPresent()
        ? config().logDirectory()
        : directory().resolve("logs");
  }

  /**
   * Returns the specified cluster file, or the cluster file in the specified data directory.
   *
   * @throws CommandFailure if there is no cluster file, or the option is a balancer's URL
   */
  public Path configFile() {
    if (isUrl()) {
      throw CommandFailure.usage(
          "This command needs the addresses of the nodes, and " + text() + " is a balancer.",
          "Name the cluster file or the data directory with --cluster.");
    }
    return file()
        .or(() -> Optional.of(Path.of(text(), DataDirectory.CONFIG_NAME)).filter(Files::exists))
        .orElseThrow(this::noCluster);
  }

  public ClusterConfig config(Overrides overrides) {
    return ClusterYaml.read(configFile(), overrides);
  }

  /**
   * Reads the configuration, applying the overrides of the environment and of the running cluster.
   */
  public ClusterConfig config() {
    return config(overRunningCluster(Overrides.of(List.of(), System.getenv())));
  }

  /**
   * Returns the given overrides layered over those of the running {@code flotilla up} process, if
   * there is one.
   */
  public Overrides overRunningCluster(Overrides own) {
    Path file = configFile();
    if (!DataDirectory.maintains(file)) {
      return own;
    }
    try {
      return ProcessFile.read(file.resolveSibling(""))
          .map(running -> own.over(running.settingsInForce()))
          .orElse(own);
    } catch (CommandFailure damaged) {
      return own; // Commands that depend on cluster.json report the damage.
    }
  }

  public CommandFailure noCluster() {
    return CommandFailure.failed(
        "No cluster runs from " + text() + ".",
        "Start one with: flotilla up (or say which cluster with --cluster).");
  }

  /**
   * Returns the option to append to suggested commands, with a leading space, or an empty string if
   * the option is not needed.
   */
  public String argument() {
    return named().isEmpty() || text().equals(environment.get(VARIABLE))
        ? ""
        : " --cluster " + text();
  }

  /**
   * Parses {@code http://host:port}, {@code https://host} or {@code host:port}.
   *
   * @throws CommandFailure if the text has none of these forms
   */
  public static URI parse(String given) {
    String url = given.contains("://") ? given : "http://" + given;
    try {
      URI uri = URI.create(url.endsWith("/") ? url.substring(0, url.length() - 1) : url);
      if (uri.getHost() != null && List.of("http", "https").contains(uri.getScheme())) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      // Fall through to the usage error.
    }
    throw CommandFailure.usage("Expected a URL such as http://127.0.0.1:8080, found " + given, "");
  }
}
