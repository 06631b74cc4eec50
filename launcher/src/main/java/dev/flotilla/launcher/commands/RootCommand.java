package dev.flotilla.launcher.commands;

import dev.flotilla.launcher.admin.ClusterCommands;
import dev.flotilla.launcher.data.ExpiryCommands;
import dev.flotilla.launcher.data.KeyCommands;
import dev.flotilla.launcher.terminal.Terminal;
import picocli.CommandLine.Command;

/** The top-level {@code flotilla} command. Inherits the subcommands defined as methods. */
@Command(
    name = "flotilla",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "A sharded, linearizable key-value database: many small Raft groups, one consistent-hash ring,",
      "and a balancer in front."
    },
    commandListHeading = "%nCommands:%n",
    footerHeading = "%nA first tour:%n",
    footer = {
      "  flotilla up                       nine nodes, three groups and the balancer, until Ctrl-C",
      "  flotilla up --single              or one small node, for development and CI",
      "  flotilla set greeting hello       in another terminal",
      "  flotilla get greeting",
      "  flotilla status                   leaders and replication lag",
      "  flotilla shell                    many commands in one process, with history and completion",
      "  flotilla demo                     a guided tour: a leader dies, nothing is lost",
      "  flotilla groups add g4            grow the running cluster",
      "",
      "Every command has --help. Exit codes: 0 done, 1 failed, 2 usage, 3 not found,",
      "4 compare failed, 5 no quorum, 70 storage failure, 78 bad configuration, 130 second Ctrl-C."
    })
public final class RootCommand implements KeyCommands, ExpiryCommands, ClusterCommands {
  private final Terminal terminal;

  public RootCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Terminal terminal() {
    return terminal;
  }
}
