package dev.flotilla.launcher.local;

import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.logs.LogLine;
import dev.flotilla.launcher.logs.LogSession;
import dev.flotilla.launcher.logs.Tail;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.Installations;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * Implements {@code flotilla logs}, which prints and optionally follows the logs of this machine's
 * processes, merged by time.
 */
@Command(
    name = "logs",
    description = {
      "Shows the end of the log of one process, or of all merged by time.",
      "",
      "With flotilla up, the only process log is named flotilla. With --processes, there is one",
      "per node, plus balancer and supervisor. audit has the elections, leader changes,",
      "membership changes and mass deletions. up has the output of flotilla start.",
      "",
      "Exit code 3 when there is no such log."
    },
    footer = {
      "  flotilla logs                       the last 50 lines of all",
      "  flotilla logs -f                    follows new lines until Ctrl-C",
      "  flotilla logs n3 --lines 200        one node, with --processes",
      "  flotilla logs --grep n3             one node, without --processes",
      "  flotilla logs audit --grep g1       who led g1 and when",
      "  flotilla logs audit --grep mass-deletion    who flushed what, and the time to restore"
    })
public final class LogsCommand implements Callable<Integer> {
  private static final String AUDIT = "audit";
  private static final long POLL_MILLIS = 200;

  @Mixin private ClusterOption clusterOption = new ClusterOption();

  @Mixin private OutputOption output = new OutputOption();

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description =
          "A node, balancer, supervisor, flotilla, up, or audit. Default: all but up and audit.")
  private @Nullable String name;

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "N",
      description = "Number of existing lines to show. Default: 50.")
  private int lines = 50;

  @Option(
      names = {"-f", "--follow"},
      description = "Follows new lines until Ctrl-C.")
  private boolean follow;

  @Option(
      names = "--grep",
      paramLabel = "TEXT",
      description = "Shows only lines that contain this text.")
  private String grep = "";

  private final Terminal terminal;
  private final Poller.Sleeper sleeper;
  private final Supplier<BooleanSupplier> stopCheckFactory;

  public LogsCommand(Terminal terminal) {
    this(terminal, Thread::sleep, () -> StopSignals.install()::isRequested);
  }

  /** For tests. {@code stopCheckFactory} is called once, when following begins. */
  LogsCommand(
      Terminal terminal, Poller.Sleeper sleeper, Supplier<BooleanSupplier> stopCheckFactory) {
    this.terminal = terminal;
    this.sleeper = sleeper;
    this.stopCheckFactory = stopCheckFactory;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (lines < 0) {
      throw CommandFailure.usage("--lines must be 0 or more, found " + lines, "");
    }
    Path directory = clusterOption.logDirectory();
    // A file suffix selects the logs of all processes, and a name selects that of one process.
    String selector =
        name == null ? LogSession.LOG_SUFFIX : name.equals(AUDIT) ? LogSession.AUDIT_SUFFIX : name;
    Predicate<String> matches = line -> line.contains(grep);
    try (LogSession session =
        new LogSession(directory, selector, matches.and(new DuplicateDeletionFilter()))) {
      if (session.isEmpty()) {
        throw noLogsFailure(directory);
      }
      Tail tail = session.tail(lines, follow);
      if (tail.isTruncated()) {
        terminal.printErr("note: these are the newest lines; the others do not fit into memory.");
      }
      print(session, tail.lines());
      if (follow) {
        follow(session);
      }
    }
    return ExitCode.DONE;
  }

  private void follow(LogSession session) throws IOException, InterruptedException {
    BooleanSupplier stopRequested = stopCheckFactory.get();
    while (!stopRequested.getAsBoolean()) {
      List<LogLine> newLines = session.poll();
      print(session, newLines);
      if (terminal.out().checkError()) {
        return; // The reader has closed the pipe, as in "logs -f | head".
      }
      if (newLines.isEmpty()) {
        sleeper.sleep(POLL_MILLIS);
      }
    }
  }

  private CommandFailure noLogsFailure(Path directory) throws IOException {
    Set<String> known = LogSession.findBySuffix(directory, LogSession.LOG_SUFFIX).keySet();
    if (name == null || known.isEmpty()) {
      boolean isRemote =
          clusterOption.file().filter(file -> !file.endsWith(DataDirectory.CONFIG_NAME)).isPresent()
              && Installations.of(clusterOption.config()).kind() != Installation.Kind.LOCAL;
      return new CommandFailure(
          name == null ? ExitCode.FAILED : ExitCode.NOT_FOUND,
          "There are no logs in " + directory + ".",
          isRemote
              ? "Each process logs on its own machine or in its container. Run this command there."
              : "Start a cluster with: flotilla start (or name its folder with --data-dir)."
                  + " To name its cluster file, use --cluster.");
    }
    return CommandFailure.notFound(
        "There is no log of " + name + DidYouMean.hint(name, known) + " in " + directory + ".",
        "There is "
            + String.join(", ", known)
            + (known.contains("flotilla") && !name.equals(AUDIT)
                ? ". Nodes that share a process share its log: flotilla logs flotilla --grep "
                    + ShellWords.quote(name)
                : "."));
  }

  private void print(LogSession session, List<LogLine> newLines) {
    boolean isAudit = AUDIT.equals(name);
    for (LogLine line : newLines) {
      if (output.json()) {
        terminal.line(
            isAudit
                ? line.text()
                : Json.text(Json.object("source", line.source(), "line", line.text())));
      } else if (isAudit) {
        terminal.line(formatAuditEvent(line.text()));
      } else {
        terminal.line(
            session.hasMultipleLogs()
                ? terminal.dim(line.source() + " | ") + line.text()
                : line.text());
      }
    }
  }

  /** Formats an audit event as time, node, group, kind and text. Other lines are unchanged. */
  static String formatAuditEvent(String line) {
    JsonNode event =
        Json.parseObject(line.getBytes(StandardCharsets.UTF_8))
            .orElseGet(Json.MAPPER::createObjectNode);
    String group = event.path("group").asString("");
    return event.path("text").isMissingNode()
        ? line
        : "%s  %s%s  %s: %s"
            .formatted(
                event.path("at").asString(""),
                event.path("node").asString("?"),
                group.isEmpty() ? "" : " " + group,
                event.path("event").asString("?"),
                event.path("text").asString(""));
  }
}
