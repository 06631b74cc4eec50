package dev.flotilla.launcher.local;

import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code flotilla chaos}, whose subcommands inject faults into a local cluster. */
@Command(
    name = "chaos",
    synopsisSubcommandLabel = "ACTION",
    description = {
      "Injects a fault into a node of the cluster in the data directory.",
      "No acknowledged write is lost.",
      "",
      "kill, pause, resume and restart need flotilla up --processes. partition and heal need",
      "flotilla up --enable-chaos."
    },
    commandListHeading = "%nActions:%n",
    footer = {
      "  flotilla chaos kill n1           as kill -9",
      "  flotilla chaos restart n1        starts it again; stops it first if it runs",
      "  flotilla chaos pause n4          freezes the process; undo: resume n4",
      "  flotilla chaos partition n7      isolates it from the other nodes; undo: heal n7"
    })
public final class ChaosCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  private ChaosCommand() {}

  public static CommandLine commandLine(Terminal terminal) {
    CommandLine chaos = new CommandLine(new ChaosCommand());
    for (LocalNodes.Action action : LocalNodes.Action.values()) {
      CommandLine subcommand = new CommandLine(new FaultCommand(terminal, action));
      subcommand.setCommandName(action.text());
      subcommand.getCommandSpec().usageMessage().description(description(action));
      chaos.addSubcommand(action.text(), subcommand);
    }
    return chaos;
  }

  private static String description(LocalNodes.Action action) {
    return switch (action) {
      case KILL -> "Kills a node's process immediately, as kill -9 does.";
      case PAUSE -> "Suspends a node's process, as kill -STOP does.";
      case RESUME -> "Resumes a paused process.";
      case RESTART -> "Restarts a node, stopping it cleanly first if it is running.";
      case PARTITION -> "Drops all messages between a node and its peers.";
      case HEAL -> "Ends a node's partition.";
    };
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "Which action?");
  }

  @Command
  static final class FaultCommand implements Callable<Integer> {
    @Mixin private ClusterOption clusterOption = new ClusterOption();

    @Mixin private OutputOption output = new OutputOption();

    @Parameters(paramLabel = "NODE", description = "The node, as in n1.")
    private String node = "";

    private final Terminal terminal;
    private final LocalNodes.Action action;

    FaultCommand(Terminal terminal, LocalNodes.Action action) {
      this.terminal = terminal;
      this.action = action;
    }

    @Override
    public Integer call() {
      String message;
      try {
        message = new LocalCluster(clusterOption.directory()).perform(action, node);
      } catch (LocalNodes.RefusedException e) {
        throw CommandFailure.failed(
            e.getMessage() + ".", "Nothing was done. flotilla status shows the nodes.", e);
      }
      output.print(
          terminal,
          Json.object("node", node, "action", action.text(), "message", message),
          message);
      return ExitCode.DONE;
    }
  }
}
