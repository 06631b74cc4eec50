package dev.flotilla.launcher.local;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.SetOption;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The options of {@code flotilla up}, which {@code flotilla start} forwards to it. */
public final class UpOptions {
  /** The options that {@code flotilla start} handles instead of forwarding them. */
  private static final Set<String> HANDLED_BY_START = Set.of("--data-dir", "--fresh", "--output");

  /** The options that conflict with {@code --single}. */
  private static final List<String> TOPOLOGY_OPTIONS =
      List.of("--groups", "--nodes-per-group", "--nodes");

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Mixin private SetOption set = new SetOption();
  @Mixin LocalRestore restore = new LocalRestore();

  @Option(
      names = "--fresh",
      description = "Deletes the cluster's data first. This cannot be undone.")
  boolean fresh;

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description =
          "The balancer's port; the nodes' HTTP ports follow it (8081..), their gRPC ports (7001..), etcd's (2379) and Redis's (6379) shift by the same amount. Default: 8080.")
  private int basePort = LocalLayout.BALANCER_PORT;

  @Option(
      names = "--processes",
      description =
          "Runs each node and the balancer in a separate process. A process that exits is not restarted.")
  boolean processes;

  @Option(
      names = "--single",
      description =
          "Runs one node with one group and little memory, for development and CI. Its data is not replicated.")
  private boolean single;

  @Option(
      names = "--expose",
      description =
          "Serves HTTP and Redis on every address of this machine, for other containers. Needs --secure, or --insecure to allow unauthenticated access.")
  private boolean expose;

  @Option(
      names = "--groups",
      paramLabel = "N",
      description = "Number of groups. Default: as at the cluster's first start, else 3.")
  private int groups = 3;

  @Option(
      names = "--nodes-per-group",
      paramLabel = "N",
      description = "Nodes per group. Default: as at the cluster's first start, else 3.")
  private int nodesPerGroup = 3;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "Total number of nodes. With fewer than the default, groups share nodes. Default:"
              + " as at the cluster's first start, else groups times nodes per group.")
  private @Nullable Integer nodes;

  @Option(
      names = "--secure",
      description =
          "Enables TLS and requires a certificate or token, as in production. Creates the certificates and a root token. Later starts of the same cluster need no flag.")
  boolean secure;

  @Option(
      names = "--enable-chaos",
      description =
          "Lets the dashboard and flotilla chaos inject faults: cut nodes off from the others and, with --processes, kill, pause and restart them. Anyone who can reach the balancer can do so.")
  boolean chaos;

  @Option(
      names = "--grafana",
      paramLabel = "URL",
      description = "Grafana's URL, for a link in the dashboard.")
  @Nullable String grafana;

  /** Returns the overrides from {@code --set}, {@code --expose} and the environment. */
  Overrides overrides() {
    return set.overrides(exposeSettings());
  }

  /**
   * Returns the settings that {@code --expose} expands to. The settings are not persisted, so the
   * next start is not exposed. Addresses that the user has set are left unchanged.
   */
  private List<String> exposeSettings() {
    List<String> settings = new ArrayList<>();
    if (expose) {
      settings.addAll(listenOnAllInterfaces("balancer.http", basePort));
      LocalLayout.defaultRedisEndpoint(basePort)
          .ifPresent(redis ->
              settings.addAll(
                  listenOnAllInterfaces(LocalRedisPort.SETTING, redis.listen().port())));
    }
    return settings;
  }

  private List<String> listenOnAllInterfaces(String key, int port) {
    Overrides explicit = set.overrides();
    if (explicit.contains(key) || explicit.contains(key + ".listen")) {
      return List.of();
    }
    String listen = key + ".listen=0.0.0.0:" + port;
    return explicit.contains(key + ".advertise")
        ? List.of(listen)
        : List.of(listen, key + ".advertise=127.0.0.1:" + port);
  }

  /** Returns the options to pass to every child process. */
  List<String> childArguments() {
    List<String> arguments = new ArrayList<>(set.arguments());
    exposeSettings().forEach(setting -> arguments.addAll(List.of("--set", setting)));
    if (chaos) {
      arguments.add("--enable-chaos");
    }
    return arguments;
  }

  /**
   * Returns the layout of the directory's cluster, unless an option contradicts it or requests a
   * new cluster. The ports always come from the options, because they apply to only one run.
   */
  LocalLayout layout(DataDirectory directory) {
    Optional<LocalLayout> stored = fresh || single ? Optional.empty() : directory.storedLayout();
    return stored
        .filter(this::agreesWith)
        .map(existing ->
            new LocalLayout(
                basePort, existing.groups(), existing.nodesPerGroup(), existing.nodes()))
        .orElseGet(this::layout);
  }

  private boolean agreesWith(LocalLayout stored) {
    ParseResult parsed = command.commandLine().getParseResult();
    return parsed.matchedOptionValue("--groups", stored.groups()) == stored.groups()
        && parsed.matchedOptionValue("--nodes-per-group", stored.nodesPerGroup())
            == stored.nodesPerGroup()
        && parsed.matchedOptionValue("--nodes", stored.nodes()) == stored.nodes();
  }

  /** Returns a new cluster's layout. Fails if a number is out of range or options conflict. */
  LocalLayout layout() {
    if (single) {
      for (OptionSpec option : forwardedOptions()) {
        if (TOPOLOGY_OPTIONS.contains(option.longestName())) {
          throw CommandFailure.usage(
              "--single is one node with one group, so it takes no " + option.longestName() + ".",
              "Leave out one of the two.");
        }
      }
      return new LocalLayout(basePort, 1, 1);
    }
    Integer totalNodes = nodes;
    return totalNodes == null
        ? new LocalLayout(basePort, groups, nodesPerGroup)
        : new LocalLayout(basePort, groups, nodesPerGroup, totalNodes);
  }

  boolean isExposed() {
    return expose;
  }

  boolean usesDefaults() {
    return forwardedOptions().isEmpty();
  }

  /** Returns the arguments of the equivalent {@code flotilla up} command. */
  List<String> arguments(Path dataDirectory) {
    List<String> arguments = new ArrayList<>(List.of("up", "--data-dir", dataDirectory.toString()));
    for (OptionSpec option : forwardedOptions()) {
      for (String value : option.originalStringValues()) {
        arguments.add(option.longestName());
        if (option.arity().max() > 0) {
          arguments.add(value);
        }
      }
    }
    return arguments;
  }

  /** Returns the specified options that are forwarded. A flag set to false is not specified. */
  private List<OptionSpec> forwardedOptions() {
    return command.commandLine().getParseResult().matchedOptions().stream()
        .filter(option -> !HANDLED_BY_START.contains(option.longestName()))
        .filter(option -> !Boolean.FALSE.equals(option.getValue()))
        .distinct()
        .toList();
  }

  /**
   * Validates {@code --restore} and its backup, and returns null if the option is absent. Before
   * {@code --fresh} deletes an existing cluster, the backup is also checked against the new
   * cluster's limits on key and value sizes.
   */
  DataDirectory.@Nullable RestoreSpec checkRestore(DataDirectory directory)
      throws IOException, InterruptedException {
    return restore.check(
        directory,
        fresh ? directory.preview(layout(), secure, overrides()).tuning().limits() : null);
  }
}
