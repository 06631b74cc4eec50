package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.text.TextFile;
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

/** Reads typed lines, with editing, history and completion. */
final class Prompt {
  private static final int HISTORY_LINES = 1_000;

  private final ShellSession session;
  private final org.jline.terminal.Terminal console;
  private final LineReader reader;

  /**
   * @param terminal gets a warning if the history cannot be kept
   */
  Prompt(
      ShellSession session, Terminal terminal, org.jline.terminal.Terminal console, Path history) {
    this.session = session;
    this.console = console;
    this.reader =
        LineReaderBuilder.builder()
            .appName("flotilla")
            .terminal(console)
            .completer(new ShellCompleter(session))
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true) // ! and \ belong to values
            .option(LineReader.Option.HISTORY_REDUCE_BLANKS, false)
            .option(LineReader.Option.HISTORY_IGNORE_SPACE, true)
            .option(LineReader.Option.INSERT_TAB, false)
            .variable(LineReader.HISTORY_IGNORE, "exit:quit")
            .variable(LineReader.HISTORY_SIZE, HISTORY_LINES)
            .variable(LineReader.HISTORY_FILE_SIZE, HISTORY_LINES)
            .build();
    try {
      createPrivate(history);
      reader.setVariable(LineReader.HISTORY_FILE, history);
    } catch (IOException e) {
      terminal.problem("warning: no history is kept in " + history + ": " + TextFile.why(e));
    }
  }

  static void runOnConsole(ShellSession session, Terminal terminal, Map<String, String> environment)
      throws IOException, InterruptedException {
    // The provider ffm calls the C library directly, so JLine's native libraries are not shipped.
    try (org.jline.terminal.Terminal console =
        TerminalBuilder.builder()
            .system(true)
            .provider("ffm")
            .encoding(StandardCharsets.UTF_8)
            .graphemeCluster(false) // asking the terminal would swallow what is typed meanwhile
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

  /** Lines hold keys and values. The folder protects them, because JLine replaces the file. */
  private static void createPrivate(Path history) throws IOException {
    Path folder = Files.createDirectories(history.resolveSibling(""));
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
  }

  /** Returns at {@code exit} or Ctrl-D. */
  void run() throws InterruptedException {
    while (!session.hasEnded()) {
      try {
        runUntilCtrlC(reader.readLine(prompt()));
      } catch (UserInterruptException _) {
        var _ = session.takeBegun(); // Ctrl-C at the prompt only drops the command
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

  /** Runs on a virtual thread, whose interrupt also ends a read from a socket. */
  private void runUntilCtrlC(String text) throws InterruptedException {
    Thread command = Thread.ofVirtual().name("shell-command").unstarted(() -> runPasted(text));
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

  /** Pasted text may have several lines. They run until one fails. */
  private void runPasted(String text) {
    for (String line : text.isEmpty() ? List.of("") : text.lines().toList()) {
      if (session.run(line) != ExitCode.DONE || session.hasEnded() || Thread.interrupted()) {
        return;
      }
    }
  }
}
