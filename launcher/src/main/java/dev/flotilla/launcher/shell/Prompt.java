package dev.flotilla.launcher.shell;

import dev.flotilla.common.text.TextFile;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal.Signal;
import org.jline.terminal.TerminalBuilder;

/** The interactive front end of {@code flotilla shell}, with JLine's editing and completion. */
final class Prompt {
  private static final int HISTORY_LINES = 1_000;

  private final ShellSession session;
  private final org.jline.terminal.Terminal console;
  private final LineReader reader;

  /** Creates a prompt. {@code terminal} receives a warning if the history cannot be saved. */
  Prompt(
      ShellSession session, Terminal terminal, org.jline.terminal.Terminal console, Path history) {
    this.session = session;
    this.console = console;
    this.reader =
        LineReaderBuilder.builder()
            .appName("flotilla")
            .terminal(console)
            .completer(new ShellCompleter(session))
            // Values may contain ! and \ literally.
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
            .option(LineReader.Option.HISTORY_REDUCE_BLANKS, false)
            .option(LineReader.Option.HISTORY_IGNORE_SPACE, true)
            .option(LineReader.Option.INSERT_TAB, false)
            .variable(LineReader.HISTORY_IGNORE, "exit:quit")
            .variable(LineReader.HISTORY_SIZE, HISTORY_LINES)
            .variable(LineReader.HISTORY_FILE_SIZE, HISTORY_LINES)
            .build();
    try {
      createHistoryDirectory(history);
      reader.setVariable(LineReader.HISTORY_FILE, history);
    } catch (IOException e) {
      terminal.printErr(
          "warning: no history is kept in " + history + ": " + TextFile.describeFailure(e));
    }
  }

  static void runOnConsole(ShellSession session, Terminal terminal, Map<String, String> environment)
      throws IOException, InterruptedException {
    // With the ffm provider, JLine's native libraries need not be shipped.
    try (org.jline.terminal.Terminal console =
        TerminalBuilder.builder()
            .system(true)
            .provider("ffm")
            .encoding(StandardCharsets.UTF_8)
            // Probing the terminal for this feature would discard input that is typed ahead.
            .graphemeCluster(false)
            .build()) {
      terminal.line(terminal.dim("Type help for the commands. Tab completes; Ctrl-D ends."));
      new Prompt(session, terminal, console, historyFile(environment)).run();
    }
  }

  static Path historyFile(Map<String, String> environment) {
    String state = environment.getOrDefault("XDG_STATE_HOME", "");
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    return (state.isEmpty() ? Path.of(home, ".local", "state") : Path.of(state))
        .resolve("flotilla", "history");
  }

  /**
   * Creates the history's directory with owner-only permissions, because the history contains keys
   * and values. Restricting the file would not be enough, because JLine replaces it.
   */
  private static void createHistoryDirectory(Path history) throws IOException {
    Path directory = Files.createDirectories(history.resolveSibling(""));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
  }

  /** Reads and runs commands until {@code exit} or Ctrl-D. */
  void run() throws InterruptedException {
    while (!session.hasEnded()) {
      try {
        runInterruptibly(reader.readLine(prompt()));
      } catch (UserInterruptException _) {
        var _ = session.takePending(); // Ctrl-C at the prompt only discards the current command.
      } catch (EndOfFileException _) {
        break;
      }
    }
    var _ = session.finish();
  }

  private String prompt() {
    if (session.isContinued()) {
      return "        > ";
    }
    return session.isInTransaction() ? "     txn> " : "flotilla> ";
  }

  /** Runs the input on a virtual thread, so that Ctrl-C also aborts a blocking socket read. */
  private void runInterruptibly(String text) throws InterruptedException {
    Thread command = Thread.ofVirtual().name("shell-command").unstarted(() -> runLines(text));
    AtomicBoolean interrupted = new AtomicBoolean();
    console.handle(
        Signal.INT,
        _ -> {
          if (interrupted.getAndSet(true) && command.isAlive()) {
            Runtime.getRuntime().halt(ExitCode.INTERRUPTED);
          }
          command.interrupt();
        });
    command.start();
    command.join();
  }

  /** Runs each line of the input, which may have been pasted, up to the first failure. */
  private void runLines(String text) {
    for (String line : text.isEmpty() ? List.of("") : text.lines().toList()) {
      if (session.run(line) != ExitCode.DONE || session.hasEnded() || Thread.interrupted()) {
        return;
      }
    }
  }
}
