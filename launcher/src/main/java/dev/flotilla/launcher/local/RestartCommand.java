package dev.flotilla.launcher.local;

import dev.flotilla.balancer.operator.LocalNodes.Action;
import dev.flotilla.balancer.operator.LocalNodes.RefusedException;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.ClusterConnection;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.DurationConverter;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.Overrides;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "restart",
    description = {
      "Restarts the nodes of flotilla up --processes one after the other, under load.",
      "Each node transfers its leaderships, restarts and catches up before the next one stops.",
      "No request fails. Each step requires all voters of every group to be up.",
      "",
      "For other deployments, see Rolling restart in docs/deploy.md. To restart all nodes at",
      "once, use flotilla stop and flotilla start."
    },
    footer = {
      "  flotilla restart --rolling",
      "  flotilla restart --rolling --timeout 10m     large groups take longer to catch up"
    })
public final class RestartCommand implements Callable<Integer> {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
  private static final long POLL_MILLIS = 200;

  /** Maximum lag, in entries, that counts as caught up. Not 0, because writes continue. */
  private static final long MAX_LAG = 1_000;

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Option(
      names = "--rolling",
      required = true,
      description = "Restarts one node at a time. Required.")
  private boolean rolling;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long a node may take to catch up. Default: 2m.")
  private Duration timeout = Duration.ofMinutes(2);

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description =
          "How long a restarted node warms up as a follower before the next node stops. A JVM is slow in its first minute. Default: no wait.")
  private Duration warmUp = Duration.ZERO;

  private final Terminal terminal;

  public RestartCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    ProcessFile running =
        ProcessFile.read(clusterOption.directory())
            .orElseThrow(() ->
                CommandFailure.failed(
                    "No cluster runs from " + clusterOption.directory() + ".",
                    "Name its folder with --cluster."));
    ClusterConfig config = clusterOption.config(Overrides.none());
    try (ClusterConnection cluster = new ClusterConnection(config, STATUS_TIMEOUT, false)) {
      String problem = problem(cluster.fetchView());
      if (!problem.isEmpty()) {
        throw CommandFailure.noQuorum(problem + ".", "Nothing was restarted. See flotilla status.");
      }
      LocalCluster nodes = new LocalCluster(clusterOption.directory());
      for (ProcessFile.NodeEntry node : running.nodes()) {
        restart(nodes, node.name(), () -> problem(cluster.fetchView()));
      }
    }
    terminal.line("All %d nodes are restarted.".formatted(running.nodes().size()));
    return ExitCode.DONE;
  }

  private void restart(LocalCluster nodes, String node, Supplier<String> problem)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    try {
      nodes.act(Action.RESTART, node);
    } catch (RefusedException e) {
      throw CommandFailure.failed(node + ": " + e.getMessage() + ".", "", e);
    }
    terminal.progress("waiting for " + node);
    Thread.sleep(warmUp); // before the check, which must be recent when the next node stops
    String left = Poller.SYSTEM.poll(problem, String::isEmpty, timeout, POLL_MILLIS);
    if (!left.isEmpty()) {
      throw CommandFailure.noQuorum(
          "%s restarted, but %s.".formatted(node, left),
          "The other nodes were left alone. See flotilla status and flotilla logs " + node + ".");
    }
    long millis = (System.nanoTime() - startNanos) / 1_000_000;
    terminal.line(node + " restarted and caught up in " + UpCommand.seconds(millis));
  }

  /** Why it is unsafe to stop a node now; empty if it is safe. */
  private static String problem(ClusterView view) {
    return view.groups().stream()
        .map(RestartCommand::problem)
        .filter(each -> !each.isEmpty())
        .findFirst()
        .orElse("");
  }

  static String problem(Group group) {
    // Each voter must answer itself. The leader's recent contact may be with a process that ended.
    List<ClusterView.Member> missing =
        group.voters().stream().filter(voter -> !voter.state().isActive()).toList();
    if (!missing.isEmpty()) {
      return "%s lacks %s"
          .formatted(
              group.name(),
              missing.stream().map(each -> each.node().name()).collect(Collectors.joining(", ")));
    }
    if (!group.takesWrites()) {
      return group.name() + " has no leader";
    }
    return group.members().stream()
        .filter(member -> member.lag() == null || member.lag() > MAX_LAG)
        .findFirst()
        .map(member -> member.node().name() + " is behind in " + group.name())
        .orElse("");
  }
}
