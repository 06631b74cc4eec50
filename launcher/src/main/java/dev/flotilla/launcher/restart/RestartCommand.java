package dev.flotilla.launcher.restart;

import dev.flotilla.balancer.operator.LocalNodes.Action;
import dev.flotilla.balancer.operator.LocalNodes.RefusedException;
import dev.flotilla.common.text.Durations;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.control.v1.Restart;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.Installations;
import dev.flotilla.server.json.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code flotilla restart}, which performs a rolling restart or, through subcommands,
 * its individual steps. Messages call a node's restart permit its turn or reservation.
 */
@Command(
    name = "restart",
    description = {
      "Restarts or upgrades the nodes of a cluster one at a time, under load.",
      "A node may stop when each of its groups has an up-to-date majority without it, their members are",
      "not changing, and no other restart is in progress. Its leaderships are transferred first, and it",
      "must catch up before the next node stops. No request fails.",
      "Exit code 5 if a node does not become safe to stop, or does not come back.",
      "",
      "To restart all nodes of flotilla up at once, use flotilla stop and flotilla start."
    },
    commandListHeading = "%nFor scripts that restart a node themselves:%n",
    footer = {
      "  flotilla restart --rolling                   the cluster of flotilla up --processes",
      "  flotilla restart --rolling -c prod.yaml \\",
      "    --exec 'ssh {host} sudo systemctl restart flotilla-node@{node}'",
      "  flotilla restart begin n1 --for 1h           before maintenance of its machine",
      "  flotilla restart end n1                      afterwards"
    })
public final class RestartCommand implements Callable<Integer> {
  private static final String NODE_HELP = "The node's name.";

  @Spec private @Nullable CommandSpec spec;
  @Mixin private RestartOptions options = new RestartOptions();

  @Option(names = "--rolling", description = "Restarts one node at a time. Required.")
  private boolean rolling;

  @Option(
      names = "--exec",
      paramLabel = "COMMAND",
      description =
          "The shell command that restarts one node. {node} stands for its name and {host} for its host. Not needed for flotilla up --processes.")
  private @Nullable String exec;

  @Option(
      names = "--balancers",
      paramLabel = "COMMAND",
      description =
          "The shell command that restarts one balancer, with {balancer} or {host}. The balancers follow the nodes. Without --exec and --nodes, only they restart.")
  private @Nullable String balancerCommand;

  @Option(
      names = "--nodes",
      paramLabel = "NODE",
      split = ",",
      description = "Restarts only these nodes, even if they are down. Default: all.")
  private List<String> nodeNames = new ArrayList<>();

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      converter = OptionConverters.Timeout.class,
      description =
          "How long a restarted node warms up as a follower before the next node stops. A JVM is slow in its first minute. Default: no wait.")
  private Duration warmUp = Duration.ZERO;

  @Option(names = "--dry-run", description = "Shows the order and the commands, and runs nothing.")
  private boolean dryRun;

  private final Terminal terminal;

  public RestartCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (!rolling) {
      throw CommandFailure.usage(
          "Missing required option: '--rolling'.", "See flotilla restart --help.");
    }
    boolean onlyBalancers = balancerCommand != null && exec == null && nodeNames.isEmpty();
    RollingRestart.Restarter restarter =
        exec != null
            ? new ShellRestarter(exec, options.timeout)
            : onlyBalancers ? null : localRestarter();
    try (RestartConnection cluster = connect(options)) {
      BalancerRestart balancers =
          new BalancerRestart(
              Objects.toString(balancerCommand, ""),
              cluster.balancerEnvironment(new OperatorShell(options.timeout)),
              Poller.SYSTEM,
              terminal,
              options);
      List<BalancerSummary> order = balancerCommand == null ? List.of() : balancers.restartOrder();
      if (restarter != null) {
        restartNodes(cluster, restarter);
      }
      if (dryRun) {
        order.forEach(each -> terminal.line(each.name() + ": " + balancers.commandFor(each)));
      } else {
        balancers.run(order);
      }
    }
    return ExitCode.DONE;
  }

  private void restartNodes(RestartConnection cluster, RollingRestart.Restarter restarter)
      throws InterruptedException {
    // Without --exec, this is a local cluster started by flotilla up. Always allow downtime for it,
    // because it is meant for experiments and may have a single node.
    RestartSteps steps = steps(cluster, options, options.allowDowntime || exec == null);
    RollingRestart restart = new RollingRestart(cluster, steps, Poller.SYSTEM, terminal);
    List<Node> nodes = restart.restartOrder(nodeNames);
    // Build all commands first, so that a name that is unsafe in a shell fails before any stop.
    List<String> plan =
        nodes.stream()
            .map(node ->
                node.name()
                    + (restarter instanceof ShellRestarter shell
                        ? ": " + shell.commandFor(node)
                        : ""))
            .toList();
    if (dryRun) {
      restart.requireMajorities(nodes, restarter);
      plan.forEach(terminal::line);
    } else {
      restart.run(nodes, restarter, warmUp);
    }
  }

  private RollingRestart.Restarter localRestarter() {
    Path directory;
    try {
      directory = options.cluster.directory();
    } catch (CommandFailure e) {
      throw CommandFailure.usage(
          "Only flotilla up can restart its nodes without being told how.", execAdvice());
    }
    ProcessFile running =
        ProcessFile.read(directory)
            .orElseThrow(() ->
                CommandFailure.failed(
                    "No cluster runs from " + directory + ".",
                    options.cluster.defaultsToInstalledFile()
                        ? execAdvice()
                        : "Name its folder with --cluster."));
    if (!running.processes()) {
      throw CommandFailure.failed(
          "All nodes share one process.", "Start the cluster with flotilla up --processes.");
    }
    LocalCluster nodes = new LocalCluster(directory);
    return (node, _) -> {
      try {
        nodes.perform(Action.RESTART, node.name());
      } catch (RefusedException e) {
        throw CommandFailure.failed(node.name() + ": " + e.getMessage() + ".", "", e);
      }
    };
  }

  private String execAdvice() {
    try {
      return Installations.of(options.cluster.config()).rollingRestartAdvice();
    } catch (CommandFailure | ServerException _) {
      // A URL or an unreadable file does not say how the cluster was installed.
      return Installation.of(Installation.Kind.MANUAL).rollingRestartAdvice();
    }
  }

  @Command(
      name = "check",
      description = "Checks whether a node may stop now, and reserves nothing. Exit code 5 if not.")
  int check(
      @Mixin RestartOptions options,
      @Mixin OutputOption output,
      @Parameters(paramLabel = "NODE", description = NODE_HELP) String name) {
    rejectParentOptions();
    try (RestartConnection cluster = connect(options)) {
      List<String> obstacles =
          steps(cluster, options).check(RestartSteps.findNode(cluster.view(), name));
      output.print(
          terminal,
          Json.object("node", name, "mayStop", obstacles.isEmpty(), "obstacles", obstacles),
          obstacles.isEmpty()
              ? name + " may stop."
              : "%s must not stop: %s.".formatted(name, String.join("; ", obstacles)));
      return obstacles.isEmpty() ? ExitCode.DONE : ExitCode.NO_QUORUM;
    }
  }

  @Command(
      name = "begin",
      description =
          "Waits until a node may stop, reserves the restart, and transfers the node's leaderships.")
  int begin(
      @Mixin RestartOptions options,
      @Option(
              names = "--for",
              paramLabel = "TIME",
              converter = OptionConverters.Timeout.class,
              defaultValue = "10m",
              description =
                  "How long the reservation blocks other restarts and the repair of this node, unless it is released earlier. Default: 10m.")
          Duration validity,
      @Parameters(paramLabel = "NODE", description = NODE_HELP) String name)
      throws InterruptedException {
    rejectParentOptions();
    try (RestartConnection cluster = connect(options)) {
      ClusterView view = cluster.view();
      Node node = RestartSteps.findNode(view, name);
      RestartSteps steps = steps(cluster, options);
      steps.requireQuorumWithout(view, node);
      terminal.setInterruptNotice(
          "The turn may be reserved. To give it up: flotilla restart cancel "
              + name
              + options.cluster.commandSuffix());
      var _ = steps.begin(node, validity);
    }
    terminal.line(
        "%s may stop now. Within %s, restart it and run: flotilla restart end %s%s"
            .formatted(name, Durations.format(validity), name, options.cluster.commandSuffix()));
    return ExitCode.DONE;
  }

  @Command(
      name = "end",
      description =
          "Waits until the node has restarted and caught up, and releases its reservation.")
  int end(
      @Mixin RestartOptions options,
      @Parameters(paramLabel = "NODE", description = NODE_HELP) String name)
      throws InterruptedException {
    rejectParentOptions();
    try (RestartConnection cluster = connect(options)) {
      Node node = RestartSteps.findNode(cluster.view(), name);
      RestartSteps steps = steps(cluster, options);
      Optional<Restart> started = steps.current().filter(it -> it.getNode() == node.id());
      terminal.setInterruptNotice(
          "A reserved turn stays until it expires. Repeat the command to end it.");
      // Without a permit, as when the command is repeated, the node need only be running and caught
      // up, whether or not its process is new.
      steps.awaitCaughtUp(
          node, started.orElse(Restart.newBuilder().setNode(node.id()).build()), () -> {});
      if (started.isPresent()) {
        steps.release(started.get());
      }
    }
    terminal.line(name + " is back and has caught up.");
    return ExitCode.DONE;
  }

  @Command(
      name = "cancel",
      description = "Releases a node's restart reservation without waiting for the node.")
  int cancel(
      @Mixin RestartOptions options,
      @Parameters(paramLabel = "NODE", description = NODE_HELP) String name)
      throws InterruptedException {
    rejectParentOptions();
    try (RestartConnection cluster = connect(options)) {
      Node node = RestartSteps.findNode(cluster.view(), name);
      RestartSteps steps = steps(cluster, options);
      Optional<Restart> started = steps.current().filter(it -> it.getNode() == node.id());
      if (started.isPresent()) {
        steps.release(started.get());
      }
      terminal.line(
          started.isPresent()
              ? "The restart of " + name + " is cancelled."
              : "No restart of " + name + " is under way.");
    }
    return ExitCode.DONE;
  }

  /** Rejects options before a subcommand, which might otherwise act on the wrong cluster. */
  private void rejectParentOptions() {
    if (!Objects.requireNonNull(spec).commandLine().getParseResult().matchedOptions().isEmpty()) {
      throw CommandFailure.usage(
          "Options go after begin, end, check or cancel.",
          "As in: flotilla restart begin n1 --cluster FILE");
    }
  }

  private static RestartConnection connect(RestartOptions options) {
    return new RestartConnection(options.cluster.config(), options.certificate);
  }

  private RestartSteps steps(RestartConnection cluster, RestartOptions options) {
    return steps(cluster, options, options.allowDowntime);
  }

  private RestartSteps steps(
      RestartConnection cluster, RestartOptions options, boolean allowDowntime) {
    return new RestartSteps(cluster, Poller.SYSTEM, terminal, options.timeout, allowDowntime);
  }
}
