package dev.flotilla.launcher.commands;

import dev.flotilla.launcher.terminal.Terminal;
import java.util.List;

/**
 * The training run for the command line's AOT cache, which {@code StartCaches} starts as {@code
 * rehearse-commands}. Runs the most common commands in one process, so that the JVM records their
 * classes.
 */
final class CommandRehearsal {
  private static final List<String> COMMANDS =
      List.of(
          "set rehearsal 1",
          "get rehearsal",
          "get rehearsal -o json",
          "incr rehearsal",
          "cas rehearsal 2 3",
          "scan rehearsal",
          "export rehearsal",
          "delete rehearsal",
          "status",
          "members");

  private CommandRehearsal() {}

  public static void main(String[] arguments) {
    Terminal terminal = Terminal.system(System.getenv());
    int maxExitCode = 0;
    for (String command : COMMANDS) {
      maxExitCode = Math.max(maxExitCode, CommandTree.execute(terminal, command.split(" ")));
    }
    System.exit(maxExitCode);
  }
}
