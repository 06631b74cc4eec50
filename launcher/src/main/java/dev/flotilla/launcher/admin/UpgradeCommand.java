package dev.flotilla.launcher.admin;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.connect.ClusterUpgrade;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.status.QuotaTable;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Table.Cell;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla upgrade}, which shows the progress of a rolling upgrade and finalizes
 * it. Finalizing raises the feature level, which rules out a downgrade.
 */
@Command(
    name = "upgrade",
    description = {
      "Shows which version each process runs; with finalize, completes an upgrade.",
      "",
      "Restart the nodes one at a time with the new version, then the balancers. Until you",
      "finalize, any of them can be rolled back, and this version's new features are disabled.",
      "Finalizing needs every member of every group, cannot be undone, and is safe to repeat."
    },
    footer = {
      "  flotilla upgrade                    versions and the feature level",
      "  flotilla upgrade finalize           after every process runs the new version",
      "  flotilla upgrade finalize -c prod.yaml"
    })
public final class UpgradeCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Parameters(
      paramLabel = "finalize",
      arity = "0..1",
      description = "Raises the cluster's feature level.")
  private @Nullable String action;

  @Option(names = "--force", description = "Finalizes even if a balancer runs an earlier release.")
  private boolean force;

  private final Terminal terminal;

  public UpgradeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (action == null ? force : !action.equals("finalize")) {
      throw CommandFailure.usage(
          action == null ? "--force is for finalize." : "There is no action " + action + ".",
          "As in: flotilla upgrade finalize");
    }
    try (ClusterConnection cluster = options.connect(TIMEOUT, /* stateHash= */ false)) {
      if (action != null) {
        return finalizeUpgrade(cluster);
      }
      UpgradeReport report = new UpgradeReport(cluster.fetchView());
      return show(report, fetchQuotas(cluster, Duration.ZERO));
    }
  }

  private int finalizeUpgrade(ClusterConnection cluster) throws IOException, InterruptedException {
    terminal.setInterruptNotice("The upgrade may be finalized. Repeat the command to make sure.");
    boolean changed = ClusterUpgrade.finalizeUpgrade(cluster, force, terminal::progress);
    if (options.cluster().file().isEmpty()) {
      new DataDirectory(options.cluster().directory()).updateFormatVersion();
    }
    List<QuotaStatus> quotas = fetchQuotas(cluster, TIMEOUT);
    List<String> lines = new ArrayList<>();
    lines.add(
        changed
            ? "Finalized. The cluster has level " + Levels.NEWEST + "."
            : "The cluster has level " + Levels.NEWEST + " already.");
    lines.addAll(recountLines(quotas));
    options.print(
        terminal,
        Json.object("level", Levels.NEWEST, "changed", changed, "quotas", quotas),
        lines.toArray(String[]::new));
    return ExitCode.DONE;
  }

  /**
   * Fetches the storage quotas, waiting up to {@code wait} for the recount of their usage that an
   * upgrade can trigger. Returns an empty list if the metadata group is unavailable.
   */
  private static List<QuotaStatus> fetchQuotas(ClusterConnection cluster, Duration wait)
      throws InterruptedException {
    try (ClusterViewFetcher views = new ClusterViewFetcher(cluster, TIMEOUT)) {
      return Poller.SYSTEM.poll(
          () -> views.fetch().quotas(),
          quotas -> quotas.stream().noneMatch(QuotaStatus::counting),
          wait,
          POLL_INTERVAL.toMillis());
    }
  }

  private static List<String> recountLines(List<QuotaStatus> quotas) {
    List<String> lines = new ArrayList<>(QuotaTable.allowanceLines(quotas));
    if (quotas.stream().anyMatch(QuotaStatus::counting)) {
      lines.add(
          "Quotas are still being counted. If one gets an allowance, flotilla status will name it.");
    }
    return lines;
  }

  private int show(UpgradeReport report, List<QuotaStatus> quotas) {
    if (report.view().nodes().stream().noneMatch(ClusterView.Node::answers)) {
      throw CommandFailure.noQuorum("No node answers.", "See flotilla status.");
    }
    boolean finalized = report.level() >= Levels.NEWEST;
    List<String> obstacles = finalized ? List.of() : report.obstacles(/* force= */ false);
    List<String> lines = new ArrayList<>(List.of(table(report).text(terminal), ""));
    String level = "The cluster has level " + report.level();
    if (finalized) {
      lines.add(terminal.green(level + ", the newest."));
      lines.addAll(recountLines(quotas));
    } else if (obstacles.isEmpty()) {
      lines.add(level + ". To end the upgrade, with no way back:");
      lines.add(terminal.bold("  flotilla upgrade finalize" + options.cluster().commandSuffix()));
    } else {
      lines.add(level + ". It cannot be finalized yet: " + String.join("; ", obstacles) + ".");
      if (!report.oldBalancers().isEmpty()) {
        lines.add(
            "A balancer that has stopped is listed for another %d s, and finalize waits for that."
                .formatted(ClusterUpgrade.BALANCER_RETENTION.toSeconds()));
      }
    }
    options.print(
        terminal,
        Json.object(
            "level",
            report.level(),
            "newestLevel",
            Levels.NEWEST,
            "nodes",
            report.view().nodes().stream().map(node -> document(report, node)).toList(),
            "balancers",
            report.balancers().stream()
                .map(each ->
                    Json.object(
                        "address", each.getAddress(), "version", each.getProgram().getVersion()))
                .toList(),
            "obstacles",
            obstacles,
            "quotas",
            quotas),
        lines.toArray(String[]::new));
    return ExitCode.DONE;
  }

  private Table table(UpgradeReport report) {
    Table table = new Table("PROCESS", "ADDRESS", "VERSION", ">FORMAT", "");
    for (ClusterView.Node node : report.view().nodes()) {
      table.row(
          node.name(),
          node.address(),
          node.answers() ? node.status().getVersion() : new Cell(node.problem(), terminal::red),
          node.answers() ? node.status().getFormat() : null,
          report.isMember(node) ? "" : "in no group");
    }
    report
        .balancers()
        .forEach(each ->
            table.row("balancer", each.getAddress(), each.getProgram().getVersion(), "", ""));
    return table;
  }

  private static Map<String, @Nullable Object> document(
      UpgradeReport report, ClusterView.Node node) {
    return Json.object(
        "node", node.name(),
        "address", node.address(),
        "member", report.isMember(node),
        "version", node.answers() ? node.status().getVersion() : null,
        "format", node.answers() ? node.status().getFormat() : null);
  }
}
