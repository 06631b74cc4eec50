package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.Lineage;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.backup.Coverage.Gap;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla backup list}, which shows the backups and restorable time ranges in a
 * target (a backup storage location). The output is grouped by generation (one history of a
 * cluster; each restore starts a new one). A backup's time is that of its cut, the consistent set
 * of log positions that it captures.
 */
@Command(
    name = "list",
    description = {
      "Shows a target's backups, the times that can be restored, and the gaps. Needs no cluster.",
      "",
      "It notices objects that are missing or have the wrong size. flotilla backup verify reads them."
    })
final class BackupListCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(names = "--generation", paramLabel = "NAME", description = "Only this generation.")
  private @Nullable String only;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Generation> generations;
    List<Coverage> covered = new ArrayList<>();
    Forecast forecast;
    String place;
    try (OpenArchive open = targetOptions.open(target)) {
      place = open.archive().store().place();
      generations = open.generations(only);
      for (Generation generation : generations) {
        covered.add(Coverage.of(open.archive().store(), generation));
      }
      forecast = Forecast.of(open.archive(), generations);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    output.print(
        terminal,
        Json.object(
            "place",
            place,
            "generations",
            covered.stream().map(BackupListCommand::document).toList(),
            "restore",
            forecast.document()),
        covered.stream()
            .map(coverage -> text(coverage, place))
            .collect(Collectors.joining(System.lineSeparator().repeat(2))),
        forecast.text());
    return !forecast.damaged() && generations.stream().allMatch(it -> it.allProblems().isEmpty())
        ? ExitCode.DONE
        : ExitCode.FAILED;
  }

  private String text(Coverage coverage, String place) {
    Generation generation = coverage.generation();
    List<String> lines = new ArrayList<>();
    lines.add(
        terminal.bold(
            "Generation %s of the cluster %s: %s stored in %s"
                .formatted(
                    generation.name(),
                    generation.cluster(),
                    Amounts.bytes(generation.storedBytes()),
                    place)));
    Lineage.parent(generation).ifPresent(parent -> lines.add("It descends from " + parent + "."));
    Table backups = new Table("BACKUP", "TIME", ">GROUPS", ">SIZE", "");
    for (BackupManifest backup : generation.backups()) {
      backups.row(
          backup.getId(),
          time(CutTime.of(backup.getCut())),
          backup.getGroupsCount(),
          Amounts.bytes(ManifestObjects.bytes(backup)),
          new Table.Cell(
              generation.damageOf(backup).map(BackupListCommand::mark).orElse(""), terminal::red));
    }
    lines.add(
        generation.backups().isEmpty() ? "It has no complete backup." : backups.text(terminal));
    List<RestorableRange> ranges = coverage.ranges();
    List<Gap> gaps = coverage.gaps();
    if (ranges.isEmpty() && !generation.backups().isEmpty()) {
      lines.add(terminal.red("Nothing of it can be restored."));
    }
    // Without an archived log, only the backups' own times are restorable, and the table already
    // lists those.
    if (ranges.stream().anyMatch(range -> range.fromMillis() < range.toMillis())) {
      for (int i = 0; i < ranges.size(); i++) {
        RestorableRange range = ranges.get(i);
        lines.add(
            range.fromMillis() == range.toMillis()
                ? "Restorable at " + time(range.fromMillis())
                : "Restorable from " + time(range.fromMillis()) + " to " + time(range.toMillis()));
        if (i < gaps.size()) {
          Gap gap = gaps.get(i);
          lines.add(
              terminal.yellow(
                  "  Gap of %s: %s"
                      .formatted(
                          Amounts.seconds(
                              Math.ceilDiv(gap.beforeMillis() - gap.afterMillis(), 1000)),
                          gap.reason())));
        }
      }
    }
    problems(generation).forEach(problem -> lines.add(terminal.red(problem)));
    return String.join(System.lineSeparator(), lines);
  }

  private static String mark(ArchiveException damage) {
    return damage.reason() == ArchiveException.Reason.ARCHIVED ? "in an archive class" : "damaged";
  }

  private static Map<String, @Nullable Object> document(Coverage coverage) {
    Generation generation = coverage.generation();
    return Json.object(
        "generation", generation.name(),
        "cluster", generation.cluster(),
        "parent", Lineage.parent(generation).orElse(null),
        "storedBytes", generation.storedBytes(),
        "backups",
            generation.backups().stream()
                .map(backup ->
                    Json.object(
                        "id", backup.getId(),
                        "time", time(CutTime.of(backup.getCut())),
                        "groups", backup.getGroupsCount(),
                        "bytes", ManifestObjects.bytes(backup),
                        "problem",
                            generation.damageOf(backup).map(Throwable::getMessage).orElse(null)))
                .toList(),
        "restorable",
            coverage.ranges().stream()
                .map(range ->
                    Json.object("from", time(range.fromMillis()), "to", time(range.toMillis())))
                .toList(),
        "gaps",
            coverage.gaps().stream()
                .map(gap ->
                    Json.object(
                        "after",
                        time(gap.afterMillis()),
                        "before",
                        time(gap.beforeMillis()),
                        "reason",
                        gap.reason()))
                .toList(),
        "problems", problems(generation));
  }

  private static List<String> problems(Generation generation) {
    return generation.allProblems().stream()
        .map(problem -> String.valueOf(problem.getMessage()))
        .toList();
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
