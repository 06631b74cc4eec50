package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestorableRange;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.TargetOptions;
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

@Command(
    name = "list",
    description =
        "Shows a target's backups, the times that can be restored, and the gaps. Needs no cluster.")
final class BackupListCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(names = "--generation", paramLabel = "NAME", description = "Only this generation.")
  private @Nullable String only;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  /** Times between two restorable ranges. */
  private record Gap(long afterMillis, long beforeMillis, String reason) {}

  BackupListCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<Generation> generations;
    try (OpenArchive open = targetOptions.open(target)) {
      generations = open.generations(only);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    output.print(
        terminal,
        Json.object("generations", generations.stream().map(BackupListCommand::document).toList()),
        generations.stream()
            .map(this::text)
            .collect(Collectors.joining(System.lineSeparator().repeat(2))));
    return generations.stream().allMatch(it -> it.allProblems().isEmpty())
        ? ExitCode.DONE
        : ExitCode.FAILED;
  }

  private String text(Generation generation) {
    List<String> lines = new ArrayList<>();
    lines.add(
        terminal.bold(
            "Generation %s of the cluster %s: %s stored"
                .formatted(
                    generation.name(),
                    generation.cluster(),
                    Amounts.bytes(generation.storedBytes()))));
    Table backups = new Table("BACKUP", "TIME", ">GROUPS", ">SIZE");
    for (BackupManifest backup : generation.backups()) {
      backups.row(
          backup.getId(),
          time(backup.getCut().getMillis()),
          backup.getGroupsCount(),
          Amounts.bytes(ManifestObjects.bytes(backup)));
    }
    lines.add(
        generation.backups().isEmpty() ? "It has no complete backup." : backups.text(terminal));
    List<RestorableRange> ranges = generation.ranges();
    List<Gap> gaps = gaps(generation);
    // Between backups that stand alone every time is a gap, and the table has said so.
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

  private static List<Gap> gaps(Generation generation) {
    List<RestorableRange> ranges = generation.ranges();
    List<Gap> gaps = new ArrayList<>();
    for (int i = 1; i < ranges.size(); i++) {
      long before = ranges.get(i).fromMillis();
      String reason =
          generation.backups().stream()
              .filter(backup -> backup.getCut().getMillis() == before)
              .map(backup ->
                  backup.getGapReason().isEmpty()
                      ? "the log was not archived"
                      : backup.getGapReason())
              .findFirst()
              .orElse("no cut was taken");
      gaps.add(new Gap(ranges.get(i - 1).toMillis(), before, reason));
    }
    return gaps;
  }

  private static Map<String, @Nullable Object> document(Generation generation) {
    return Json.object(
        "generation", generation.name(),
        "cluster", generation.cluster(),
        "storedBytes", generation.storedBytes(),
        "backups",
            generation.backups().stream()
                .map(backup ->
                    Json.object(
                        "id", backup.getId(),
                        "time", time(backup.getCut().getMillis()),
                        "groups", backup.getGroupsCount(),
                        "bytes", ManifestObjects.bytes(backup)))
                .toList(),
        "restorable",
            generation.ranges().stream()
                .map(range ->
                    Json.object("from", time(range.fromMillis()), "to", time(range.toMillis())))
                .toList(),
        "gaps",
            gaps(generation).stream()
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
