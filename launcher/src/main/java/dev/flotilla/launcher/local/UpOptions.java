package dev.flotilla.launcher.local;

import dev.flotilla.launcher.options.SetOption;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of {@code flotilla up}, which {@code flotilla start} passes on to it. */
public final class UpOptions {
  /** Options that {@code start} handles itself. */
  private static final Set<String> HANDLED_BY_START = Set.of("--data-dir", "--fresh", "--output");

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

  @Option(names = "--processes", description = "A process for each node and for the balancer.")
  boolean processes;

  @Option(names = "--groups", paramLabel = "N", description = "How many groups. Default: 3.")
  private int groups = 3;

  @Option(
      names = "--nodes-per-group",
      paramLabel = "N",
      description = "Nodes per group. Default: 3.")
  private int nodesPerGroup = 3;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "Total number of nodes. With fewer than the default, groups share nodes. Default:"
              + " groups times nodes per group.")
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

  /**
   * Overrides from {@code --set} and the environment.
   *
   * @throws dev.flotilla.launcher.exit.CommandFailure when an argument is not KEY=VALUE
   */
  Overrides overrides() {
    return set.overrides();
  }

  /** The options that every child process gets. */
  List<String> childArguments() {
    List<String> arguments = new ArrayList<>(set.arguments());
    if (chaos) {
      arguments.add("--enable-chaos");
    }
    return arguments;
  }

  /**
   * @throws dev.flotilla.launcher.exit.CommandFailure when a number is out of range
   */
  LocalLayout layout() {
    Integer all = nodes;
    return all == null
        ? new LocalLayout(basePort, groups, nodesPerGroup)
        : new LocalLayout(basePort, groups, nodesPerGroup, all);
  }

  boolean isPlain() {
    return given().isEmpty();
  }

  /** The arguments of the equivalent {@code up} command. */
  List<String> arguments(Path dataDirectory) {
    List<String> arguments = new ArrayList<>(List.of("up", "--data-dir", dataDirectory.toString()));
    for (OptionSpec option : given()) {
      for (String value : option.originalStringValues()) {
        arguments.add(option.longestName());
        if (option.arity().max() > 0) {
          arguments.add(value);
        }
      }
    }
    return arguments;
  }

  /** The given options that {@code up} has too. A flag that is set to false counts as not given. */
  private List<OptionSpec> given() {
    return command.commandLine().getParseResult().matchedOptions().stream()
        .filter(option -> !HANDLED_BY_START.contains(option.longestName()))
        .filter(option -> !Boolean.FALSE.equals(option.getValue()))
        .distinct()
        .toList();
  }
}
