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
import dev.flotilla.launcher.backup.RestoreCoverage.Gap;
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
 * target, by generation. A backup's time is that of its cut.
 */
@Command(
    name = "list",
    description = {
      "Shows a target's backups, the times that can be restored, and the gaps. Needs no cluster.",
      "",
      "It detects objects that are missing or have the wrong size. flotilla backup verify checks their",
      "contents."
    })
final class BackupListCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(
      names = "--generation",
      paramLabel = "NAME",
      description = "Includes only this generation (timeline).")
  private @Nullable String generationFilter;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Generation> generations;
    List<RestoreCoverage> coverages = new ArrayList<>();
    RestorePreview preview;
    String location;
    try (OpenArchive open = targetOptions.open(target)) {
      location = open.archive().store().canonicalLocation();
      generations = open.generations(generationFilter);
      for (Generation generation : generations) {
        coverages.add(RestoreCoverage.of(open.archive().store(), generation));
      }
      preview = RestorePreview.of(open.archive(), generations);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    output.print(
        terminal,
        Json.object(
            "place",
            location,
            "generations",
            coverages.stream().map(BackupListCommand::document).toList(),
            "restore",
            preview.document()),
        coverages.stream()
            .map(coverage -> text(coverage, location))
            .collect(Collectors.joining(System.lineSeparator().repeat(2))),
        preview.text());
    return !preview.damaged() && generations.stream().allMatch(it -> it.allProblems().isEmpty())
        ? ExitCode.DONE
        : ExitCode.FAILED;
  }

  private String text(RestoreCoverage coverage, String location) {
    Generation generation = coverage.generation();
    List<String> lines = new ArrayList<>();
    lines.add(
        terminal.bold(
            "Generation %s of the cluster %s: %s stored in %s"
                .formatted(
                    generation.name(),
                    generation.cluster(),
                    Amounts.bytes(generation.storedBytes()),
                    location)));
    Lineage.parent(generation).ifPresent(parent -> lines.add("It descends from " + parent + "."));
    Table backups = new Table("BACKUP", "TIME", ">GROUPS", ">SIZE", "");
    for (BackupManifest backup : generation.backups()) {
      backups.row(
          backup.getId(),
          formatTime(CutTime.of(backup.getCut())),
          backup.getGroupsCount(),
          Amounts.bytes(ManifestObjects.bytes(backup)),
          new Table.Cell(
              generation.damageOf(backup).map(BackupListCommand::damageLabel).orElse(""),
              terminal::red));
    }
    lines.add(
        generation.backups().isEmpty() ? "It has no complete backup." : backups.text(terminal));
    List<RestorableRange> ranges = coverage.ranges();
    List<Gap> gaps = coverage.gaps();
    if (ranges.isEmpty() && !generation.backups().isEmpty()) {
      lines.add(terminal.red("Nothing of it can be restored."));
    }
    // Without an archived log, only the backups' times are restorable, which the table lists.
    if (ranges.stream().anyMatch(range -> range.fromMillis() < range.toMillis())) {
      for (int i = 0; i < ranges.size(); i++) {
        RestorableRange range = ranges.get(i);
        lines.add(
            range.fromMillis() == range.toMillis()
                ? "Restorable at " + formatTime(range.fromMillis())
                : "Restorable from "
                    + formatTime(range.fromMillis())
                    + " to "
                    + formatTime(range.toMillis()));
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

  private static String damageLabel(ArchiveException damage) {
    return damage.reason() == ArchiveException.Reason.ARCHIVED ? "in an archive class" : "damaged";
  }

  private static Map<String, @Nullable Object> document(RestoreCoverage coverage) {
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
                        "time", formatTime(CutTime.of(backup.getCut())),
                        "groups", backup.getGroupsCount(),
                        "bytes", ManifestObjects.bytes(backup),
                        "problem",
                            generation.damageOf(backup).map(Throwable::getMessage).orElse(null)))
                .toList(),
        "restorable",
            coverage.ranges().stream()
                .map(range ->
                    Json.object(
                        "from", formatTime(range.fromMillis()), "to", formatTime(range.toMillis())))
                .toList(),
        "gaps",
            coverage.gaps().stream()
                .map(gap ->
                    Json.object(
                        "after",
                        formatTime(gap.afterMillis()),
                        "before",
                        formatTime(gap.beforeMillis()),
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

  private static String formatTime(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
