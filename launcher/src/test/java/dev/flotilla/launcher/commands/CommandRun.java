package dev.flotilla.launcher.commands;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.ServerException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import picocli.CommandLine;

/** One command from the outside: arguments in, exit code and text out. */
public final class CommandRun {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  public final Terminal terminal =
      new Terminal(
          new PrintStream(out, true, StandardCharsets.UTF_8),
          new PrintStream(err, true, StandardCharsets.UTF_8),
          false,
          false);

  private boolean wholeTree = true;

  /** Builds only the command that it runs, as the program does. That is thirty times quicker. */
  public static CommandRun quick() {
    CommandRun run = new CommandRun();
    run.wholeTree = false;
    return run;
  }

  /** Runs a command by its name. */
  public int run(String... arguments) {
    CommandLine commands =
        wholeTree || arguments.length == 0
            ? CommandTree.of(terminal)
            : CommandTree.only(terminal, arguments[0]);
    commands.setErr(new PrintWriter(err, true, StandardCharsets.UTF_8));
    commands.setOut(new PrintWriter(out, true, StandardCharsets.UTF_8));
    return commands.execute(arguments);
  }

  public int run(Object command, String... arguments) {
    CommandLine line = new CommandLine(command);
    line.setErr(new PrintWriter(err, true, StandardCharsets.UTF_8));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExecutionExceptionHandler((exception, commandLine, parsed) -> {
      Exception thrown =
          exception instanceof ServerException server ? CommandFailure.of(server) : exception;
      if (thrown instanceof CommandFailure failure) {
        terminal.problem("error: " + failure.text());
        terminal.problem("       " + failure.advice());
        return failure.exitCode();
      }
      throw exception;
    });
    return line.execute(arguments);
  }

  public String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  /** What was printed, a line each. */
  public List<String> outLines() {
    return out().lines().toList();
  }

  public String err() {
    return err.toString(StandardCharsets.UTF_8);
  }
}
