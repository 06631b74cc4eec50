package dev.flotilla.launcher.topology;

import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla placement}, which shows and controls the planner. */
@Command(
    name = "placement",
    description = {
      "Shows the cluster's automatic repair and rebalancing steps.",
      "Each step is listed with its reason and, if it is blocked, with what it is waiting for."
    },
    commandListHeading = "%nTo control it:%n",
    footer = {
      "  flotilla placement pause                  runs only what operators request",
      "  flotilla placement --dry-run              what would start if it were not paused",
      "  flotilla placement set dead-after=5m      replaces an unresponsive node's voters sooner",
      "  flotilla placement set sites=a,b,c        leaders go to the zone a; no zone gets a majority",
      "  flotilla placement pin g1                 g1 stays on its nodes"
    })
public final class PlacementCommand implements Callable<Integer> {
  /** The maximum number of steps in text output. Further steps are shown by {@code -o json}. */
  private static final int MAX_SHOWN_STEPS = 30;

  @Mixin private ClientOptions options = new ClientOptions();
  @Mixin private DryRun flags = new DryRun();

  private final Terminal terminal;

  static final class DryRun {
    @Option(
        names = "--dry-run",
        description = "Changes nothing, and shows the steps that would start.")
    boolean dryRun;
  }

  public PlacementCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    TopologyApi api = new TopologyApi(options.client());
    // While placement is paused, --dry-run simulates resuming it.
    PlacementReport current = api.placement();
    return show(
        options,
        flags.dryRun && current.paused()
            ? api.pausePlacement(/* paused= */ false, /* dryRun= */ true)
            : current);
  }

  @Command(name = "pause", description = "Starts no more steps, except for flotilla nodes remove.")
  int pause(@Mixin ClientOptions options, @Mixin DryRun own) {
    return show(
        options,
        new TopologyApi(options.client()).pausePlacement(/* paused= */ true, isDryRun(own)));
  }

  @Command(name = "resume", description = "Resumes automatic placement.")
  int resume(@Mixin ClientOptions options, @Mixin DryRun own) {
    return show(
        options,
        new TopologyApi(options.client()).pausePlacement(/* paused= */ false, isDryRun(own)));
  }

  @Command(name = "set", description = "Changes placement settings; flotilla placement lists them.")
  int set(
      @Mixin ClientOptions options,
      @Mixin DryRun own,
      @Parameters(
              paramLabel = "KEY=VALUE",
              arity = "1..*",
              description = "A setting, as in dead-after=5m.")
          List<String> assignments) {
    Map<String, String> settings = new LinkedHashMap<>();
    for (String assignment : assignments) {
      String[] parts = assignment.split("=", 2);
      if (parts.length < 2 || settings.put(parts[0], parts[1]) != null) {
        throw CommandFailure.usage(
            "Expected KEY=VALUE, once for each key, found " + assignment + ".",
            "As in: flotilla placement set dead-after=5m");
      }
    }
    return show(options, new TopologyApi(options.client()).setPlacement(settings, isDryRun(own)));
  }

  @Command(name = "pin", description = "Keeps a group on its nodes, except for repairs and drains.")
  int pin(
      @Mixin ClientOptions options,
      @Mixin DryRun own,
      @Parameters(paramLabel = "GROUP", description = "The group, as in g1.") String group) {
    return show(
        options,
        new TopologyApi(options.client()).pinGroup(group, /* pinned= */ true, isDryRun(own)));
  }

  @Command(name = "unpin", description = "Lets the planner move a group's replicas again.")
  int unpin(
      @Mixin ClientOptions options,
      @Mixin DryRun own,
      @Parameters(paramLabel = "GROUP", description = "The group, as in g1.") String group) {
    return show(
        options,
        new TopologyApi(options.client()).pinGroup(group, /* pinned= */ false, isDryRun(own)));
  }

  /** Returns whether {@code --dry-run} was given after the subcommand ({@code own}) or before. */
  private boolean isDryRun(DryRun own) {
    return own.dryRun || flags.dryRun;
  }

  private int show(ClientOptions options, PlacementReport report) {
    options.print(terminal, report, String.join("\n", lines(report)));
    return ExitCode.DONE;
  }

  static List<String> lines(PlacementReport report) {
    List<String> lines = new ArrayList<>();
    if (!report.summary().isEmpty()) {
      lines.add(report.summary());
    }
    if (report.paused()) {
      lines.add("Placement is paused. To go on: flotilla placement resume");
    }
    if (report.steps().isEmpty()) {
      lines.add("There is nothing to repair or balance.");
    }
    for (PlacementReport.Step step : report.steps().stream().limit(MAX_SHOWN_STEPS).toList()) {
      lines.add(
          "%-8s  %-8s  %s: %s".formatted(step.state(), step.rule(), step.action(), step.reason()));
      if (!step.waitsFor().isEmpty()) {
        lines.add(" ".repeat(20) + "waits: " + step.waitsFor());
      } else if (step.seconds() > 0) {
        lines.add(" ".repeat(20) + "for " + Amounts.seconds(step.seconds()));
      }
    }
    int omittedSteps = Math.max(0, report.steps().size() - MAX_SHOWN_STEPS) + report.moreSteps();
    if (omittedSteps > 0) {
      lines.add("%s more steps follow; see -o json.".formatted(omittedSteps));
    }
    lines.add("");
    if (!report.pinned().isEmpty()) {
      lines.add("Pinned: " + String.join(" ", report.pinned()));
    }
    lines.add(
        report.settings().entrySet().stream()
            .map(each -> each.getKey() + "=" + each.getValue())
            .collect(Collectors.joining(" ", "Settings: ", "")));
    if (report.dryRun()) {
      lines.add("This was a dry run: nothing was changed.");
    }
    return lines;
  }
}
