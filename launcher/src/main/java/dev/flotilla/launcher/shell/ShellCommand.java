package dev.flotilla.launcher.shell;

import dev.flotilla.common.text.TextLines;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.launcher.options.TokenOption;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Implements {@code flotilla shell}, which runs other commands in this process, reading them from
 * an interactive prompt or from a pipe.
 */
@Command(
    name = "shell",
    description = {
      "Runs commands one after another in one process, typed or from a pipe.",
      "",
      "A line is a command without the word flotilla, with quotes and comments as in sh. Tab completes",
      "commands, options and keys. Ctrl-C ends a command; Ctrl-D or exit ends the shell. The history is",
      "in ~/.local/state/flotilla/history, without the lines that begin with a space.",
      "",
      "A backslash continues a line. Put JSON and paths with backslashes in single quotes. A word",
      "that would lose such characters is refused. A command's name may be in any case, and del is short",
      "for delete.",
      "",
      "Between begin and commit, the commands get, set, delete, incr and expire, and the JSON lines of",
      "flotilla txn, form one transaction. Nothing is sent before commit; abort discards the transaction.",
      "",
      "From a pipe, the first command that fails ends the shell with its exit code.",
      "",
      "The shell's options are the defaults of its commands. Servers, lock, elect, backup, restore and",
      "recover need a separate process, and no command can read standard input."
    },
    footer = {
      "  flotilla shell",
      "  flotilla shell --cluster https://db:8080 --token-file ann.token",
      "  flotilla shell --keep-going < commands.txt"
    })
public final class ShellCommand implements Callable<Integer> {

  /** Builds the other commands' parsers. Injected, as the command tree contains the shell. */
  public interface CommandFactory {
    /** Returns a parser that has only the named command, or all commands if the name is unknown. */
    CommandLine of(Terminal terminal, String name);
  }

  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin ClusterOption cluster = new ClusterOption();

  @Mixin TlsOptions tls = new TlsOptions();

  @Mixin TokenOption token = new TokenOption();

  @Mixin OutputOption output = new OutputOption();

  @Option(
      names = "--keep-going",
      description = "From a pipe: runs all lines, and exits with the first failure's exit code.")
  private boolean keepGoing;

  private final Terminal terminal;
  private final CommandFactory commands;

  public ShellCommand(Terminal terminal, CommandFactory commands) {
    this.terminal = terminal;
    this.commands = commands;
  }

  @Override
  // Since Java 25, System.console() again returns null without a terminal.
  @SuppressWarnings("SystemConsoleNull")
  public Integer call() throws IOException, InterruptedException {
    ShellSession session = new ShellSession(commands, terminal, givenOptions());
    Console console = System.console();
    InputStream stdin = System.in;
    System.setIn(new UnavailableInput());
    try {
      if (console != null && console.isTerminal()) {
        Prompt.runOnConsole(session, terminal, System.getenv());
        return ExitCode.DONE;
      }
      return runAll(session, stdin);
    } finally {
      System.setIn(stdin);
    }
  }

  private Map<String, String> givenOptions() {
    Map<String, String> given = new HashMap<>();
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      String name = option.longestName();
      if (option.type() != boolean.class) {
        given.put(
            name.equals("--config") ? "--cluster" : name, option.originalStringValues().getLast());
      }
    }
    return given;
  }

  private int runAll(ShellSession session, InputStream in) {
    int firstFailure = ExitCode.DONE;
    try {
      TextLines lines = new TextLines(in, ShellSession.MAX_LINE_BYTES);
      while (!session.hasEnded()) {
        Optional<String> line = lines.next();
        if (line.isEmpty() && !session.isContinued()) {
          break;
        }
        // At the end of the input, run the command that was still waiting for a continuation line.
        int code = line.isPresent() ? session.run(line.get()) : session.runPending();
        if (code != ExitCode.DONE) {
          terminal.printErr("Line %d ended with exit code %d.".formatted(lines.lineNumber(), code));
          if (!keepGoing) {
            return code;
          }
          firstFailure = firstFailure == ExitCode.DONE ? code : firstFailure;
        }
      }
    } catch (IOException e) {
      throw CommandFailure.failed(
          "The commands cannot be read: " + e.getMessage() + ".", "Those before it have run.", e);
    }
    int finishCode = session.finish();
    return firstFailure == ExitCode.DONE ? finishCode : firstFailure;
  }

  /** A standard input that always fails, so that a command cannot consume the shell's lines. */
  private static final class UnavailableInput extends InputStream {
    @Override
    public int read() throws IOException {
      throw new IOException("the shell reads its commands from there");
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      return read();
    }
  }
}
