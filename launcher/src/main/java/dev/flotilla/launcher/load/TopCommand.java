package dev.flotilla.launcher.load;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.control.load.TopReport.Rates;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.LoadApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code flotilla top}, which shows the busiest keys, commands, scripts and users across
 * all balancers. An operation counts as rejected after a client's error, and as failed if the
 * cluster could not serve it.
 */
@Command(
    name = "top",
    description = {
      "Shows the busiest keys, commands, scripts and users of the last ten seconds.",
      "On a terminal, it updates in place until Ctrl-C. Otherwise it prints once."
    },
    footer = {
      "  flotilla top                      covers all balancers and protocols",
      "  flotilla top --limit 20 --once    more rows, printed once",
      "  flotilla top -o json              with full names and more statistics"
    })
public final class TopCommand implements Callable<Integer> {
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

  @Mixin private ClientOptions options = new ClientOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Rows per table, up to 50. Default: 5.")
  private int limit = 5;

  @Option(names = "--once", description = "Prints once, even on a terminal.")
  private boolean once;

  private final Terminal terminal;

  public TopCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (limit < 1 || limit > TopReport.MAX_ROWS) {
      throw CommandFailure.usage("--limit: expected 1 to " + TopReport.MAX_ROWS, "");
    }
    LoadApi api = new LoadApi(options.client());
    TopReport first = api.top(limit);
    if (once || options.json() || !terminal.isInteractive()) {
      options.print(terminal, first, formatReport(terminal, first));
      return ExitCode.DONE;
    }
    for (String page = formatReport(terminal, first); ; page = nextPage(api)) {
      terminal.page(page + "\n" + terminal.dim("Ctrl-C ends"));
      Thread.sleep(REFRESH_INTERVAL);
    }
  }

  /** Returns the next report. A failure becomes text, so that the display survives a restart. */
  private String nextPage(LoadApi api) {
    try {
      return formatReport(terminal, api.top(limit));
    } catch (CommandFailure failure) {
      return terminal.red(OneLine.printable(failure.text()));
    }
  }

  static String formatReport(Terminal terminal, TopReport report) {
    List<String> sections = new ArrayList<>();
    sections.add(String.join("\n", summaryLines(terminal, report)));
    addKeyTable(sections, terminal, "KEYS BY CALLS", report.keysByCalls());
    addKeyTable(sections, terminal, "KEYS BY BYTES", report.keysByBytes());
    addKeyTable(sections, terminal, "KEYS BY TIME", report.keysByTime());
    addNamedTable(sections, terminal, "COMMANDS", report.commands());
    addNamedTable(sections, terminal, "SCRIPTS", report.scripts());
    addNamedTable(sections, terminal, "USERS", report.users());
    return String.join("\n\n", sections);
  }

  private static List<String> summaryLines(Terminal terminal, TopReport report) {
    Rates total = report.total();
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s operations a second at %s: %s write, %s fail, %s are rejected. %s a second."
            .formatted(
                terminal.bold(LoadFormat.rate(total.calls())),
                LoadFormat.count(report.sources().balancers().size(), "balancer"),
                LoadFormat.rate(total.writes()),
                LoadFormat.rate(total.failed()),
                LoadFormat.rate(total.rejected()),
                Amounts.bytes(total.bytes())));
    if (report.directPerSecond() > 0) {
      lines.add(
          "Clients send %s more requests a second straight to the nodes, whose keys are not known."
              .formatted(LoadFormat.rate(report.directPerSecond())));
    }
    LoadFormat.warning(terminal, report.sources()).ifPresent(lines::add);
    report.findings().forEach(finding -> lines.add(terminal.yellow(OneLine.printable(finding))));
    return lines;
  }

  private static void addKeyTable(
      List<String> sections, Terminal terminal, String title, List<TopReport.Key> rows) {
    Table table = table(title, "GROUP");
    rows.forEach(row -> addRow(table, row.rates(), LoadFormat.key(row.name()), row.name().group()));
    if (!rows.isEmpty()) {
      sections.add(table.text(terminal));
    }
  }

  private static void addNamedTable(
      List<String> sections, Terminal terminal, String title, List<TopReport.Named> rows) {
    Table table = table(title, "");
    rows.forEach(row -> addRow(table, row.rates(), LoadFormat.name(row.name()), null));
    if (!rows.isEmpty()) {
      sections.add(table.text(terminal));
    }
  }

  /**
   * Creates a table of rates. The numeric columns come first and have fixed widths, so that all
   * tables line up. A leading {@code >} right-aligns a column.
   */
  private static Table table(String title, String lastHeading) {
    return new Table(
        ">  CALLS/S", "> WRITES/S", "> ERRORS/S", ">  BYTES/S", ">MEAN TIME", title, lastHeading);
  }

  private static void addRow(Table table, Rates rates, String name, @Nullable String group) {
    table.row(
        LoadFormat.rate(rates.calls()),
        LoadFormat.rate(rates.writes()),
        LoadFormat.rate(rates.failed() + rates.rejected()),
        Amounts.bytes(rates.bytes()),
        LoadFormat.time(rates.meanMicros()),
        name,
        group);
  }
}
