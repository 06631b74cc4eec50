package dev.flotilla.launcher.load;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.LoadApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code flotilla slow}, which shows and configures the cluster-wide log of slow
 * operations, similar to the Redis SLOWLOG. Each entry breaks an operation's latency down into
 * phases, which the report calls parts.
 */
@Command(
    name = "slow",
    description = {
      "Shows the newest slow operations, with a latency breakdown.",
      "It covers all balancers and protocols, and records key names but no values."
    },
    commandListHeading = "%nTo control it:%n",
    footer = {
      "  flotilla slow --limit 50                 shows more entries",
      "  flotilla slow set --slower-than 20ms     lowers the threshold",
      "  flotilla slow reset                      clears the slow log"
    })
public final class SlowCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Operations to show, up to 1024. Default: 20.")
  private int limit = 20;

  private final Terminal terminal;

  public SlowCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (limit < 1 || limit > SlowEntries.MAX_ENTRIES) {
      throw CommandFailure.usage("--limit: expected 1 to " + SlowEntries.MAX_ENTRIES, "");
    }
    SlowReport report = new LoadApi(options.client()).slowLog(limit);
    options.print(terminal, report, formatReport(terminal, report, System.currentTimeMillis()));
    return ExitCode.DONE;
  }

  @Command(name = "set", description = "Changes the slow log settings of all balancers.")
  int set(
      @Mixin ClientOptions own,
      @Option(
              names = "--slower-than",
              paramLabel = "TIME",
              description =
                  "The latency threshold for logging an operation, or off to log none. Initially 100ms.")
          @Nullable String slowerThan,
      @Option(
              names = "--max-entries",
              paramLabel = "N",
              description = "Maximum number of entries, up to 1024. Initially 128.")
          @Nullable Integer maxEntries) {
    if (slowerThan == null && maxEntries == null) {
      throw CommandFailure.usage(
          "Give --slower-than, --max-entries or both.",
          "As in: flotilla slow set --slower-than 20ms");
    }
    SlowReport report = new LoadApi(own.client()).configureSlowLog(slowerThan, maxEntries);
    own.print(terminal, report, formatSettings(report));
    return ExitCode.DONE;
  }

  @Command(name = "reset", description = "Clears the slow log of all balancers.")
  int reset(@Mixin ClientOptions own) {
    own.print(terminal, new LoadApi(own.client()).resetSlowLog(), "The slow log is empty.");
    return ExitCode.DONE;
  }

  private static String formatSettings(SlowReport report) {
    return report.slowerThanMicros() < 0
        ? "The slow log is off. To turn it on: flotilla slow set --slower-than 100ms"
        : "The slow log keeps the newest %s of %s or more."
            .formatted(
                LoadFormat.count(report.maxEntries(), "operation"),
                LoadFormat.time(report.slowerThanMicros()));
  }

  static String formatReport(Terminal terminal, SlowReport report, long nowMillis) {
    List<String> lines = new ArrayList<>();
    lines.add(formatSettings(report));
    lines.add(
        report.kept() == 0
            ? "It has none."
            : report.causes().stream()
                .map(cause -> cause.cause() + " " + cause.entries())
                .collect(
                    Collectors.joining(
                        ", ", "It has " + report.kept() + ". By their largest part: ", ".")));
    LoadFormat.warning(terminal, report.sources()).ifPresent(lines::add);
    for (SlowReport.Entry entry : report.entries()) {
      lines.add("");
      lines.add(
          terminal.bold("%8s".formatted(LoadFormat.time(entry.micros())))
              + "  "
              + formatOperation(entry));
      String indent = " ".repeat(10);
      lines.add(indent + OneLine.printable(entry.explanation()) + formatError(terminal, entry));
      lines.add(indent + terminal.dim(formatPhases(entry)));
      lines.add(indent + terminal.dim(formatOrigin(entry, nowMillis)));
    }
    if (report.kept() > report.entries().size()) {
      lines.add("");
      lines.add(
          "%d older ones follow; see --limit.".formatted(report.kept() - report.entries().size()));
    }
    return String.join("\n", lines);
  }

  private static String formatOperation(SlowReport.Entry entry) {
    StringJoiner joiner = new StringJoiner(" ").add(entry.protocol()).add(entry.command());
    if (entry.script() != null) {
      joiner.add(LoadFormat.name(entry.script()));
    }
    entry.keys().forEach(key -> joiner.add(LoadFormat.key(key)));
    if (entry.keyCount() > entry.keys().size()) {
      joiner.add("and " + LoadFormat.count(entry.keyCount() - entry.keys().size(), "more key"));
    }
    return joiner.toString();
  }

  private static String formatError(Terminal terminal, SlowReport.Entry entry) {
    return entry.error() == null
        ? ""
        : " " + terminal.red("It ended with " + LoadFormat.name(entry.error()) + ".");
  }

  private static String formatPhases(SlowReport.Entry entry) {
    return entry.partMicros().entrySet().stream()
        .filter(phase -> phase.getValue() >= entry.micros() / 100)
        .map(phase -> phase.getKey() + " " + LoadFormat.time(phase.getValue()))
        .collect(Collectors.joining(", "));
  }

  private static String formatOrigin(SlowReport.Entry entry, long nowMillis) {
    return OneLine.printable(
        "%s ago, from %s%s%s, through %s"
            .formatted(
                Amounts.seconds(Math.max(0, nowMillis - entry.atMillis()) / 1_000),
                entry.user() == null ? "" : entry.user() + " at ",
                entry.connection(),
                entry.connectionName() == null ? "" : " (" + entry.connectionName() + ")",
                entry.balancer()));
  }
}
