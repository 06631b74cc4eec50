package dev.flotilla.launcher.backup;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.verify.ArchiveVerifier;
import dev.flotilla.backup.verify.ReplayCheck;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla backup verify}, which reads every object in a target, or in one of its
 * generations, and reports those that are missing or damaged.
 */
@Command(
    name = "verify",
    description =
        "Reads a whole target, and reports every missing or damaged object. Needs no cluster.")
final class BackupVerifyCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(
      names = "--generation",
      paramLabel = "NAME",
      description = "Includes only this generation (timeline).")
  private @Nullable String generationFilter;

  @Option(
      names = "--deep",
      description =
          "Also replays each backup with its log, and checks the states against their hashes.")
  private boolean deep;

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description =
          "The working directory for --deep, with free space for twice a backup's size. Default: the system's temporary directory.")
  private @Nullable Path workDirectory;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupVerifyCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    ProgressMeter progress =
        ProgressDisplay.meter(output.json() ? terminal.stderrOnly() : terminal);
    ArchiveVerifier.Findings findings;
    RestorePreview preview;
    String location;
    try (OpenArchive open = targetOptions.open(target)) {
      Archive archive = open.archive();
      location = archive.store().canonicalLocation();
      findings =
          ArchiveVerifier.verify(
              archive,
              open.generations(generationFilter),
              deep ? point -> replay(archive, point, progress) : null,
              progress);
      // Also report the point in time that a restore would select by default.
      preview = RestorePreview.of(archive, findings.generations());
    } catch (IOException | StateStorageException e) {
      throw BackupFailures.ofRebuild(e, "twice a backup");
    }
    if (findings.backups() == 0 && findings.problems().isEmpty()) {
      throw CommandFailure.notFound(target + " has no complete backup.", "");
    }
    boolean intact = findings.problems().isEmpty();
    List<String> lines = new ArrayList<>(findings.problems());
    List<String> intactBackups =
        findings.generations().stream()
            .flatMap(generation -> generation.intact().backups().stream())
            .map(BackupManifest::getId)
            .toList();
    if (!intact) {
      lines.add(
          "Whole backups: "
              + (intactBackups.isEmpty() ? "none" : String.join(", ", intactBackups))
              + ".");
    }
    lines.add(preview.text());
    if (intact) {
      lines.add(
          terminal.green(
              "Intact: %d %s, %s%s. The target is %s."
                  .formatted(
                      findings.backups(),
                      findings.backups() == 1 ? "backup" : "backups",
                      Amounts.bytes(findings.bytes()),
                      deep ? ", replayed and audited" : "",
                      location)));
    } else {
      lines.add(
          terminal.red(
              findings.affected().isEmpty()
                  ? "No backup is affected. The next backup repairs this."
                  : "Affected backups: "
                      + String.join(", ", findings.affected())
                      + ". Take a new backup now."));
    }
    output.print(
        terminal,
        Json.object(
            "intact", intact,
            "backups", findings.backups(),
            "bytes", findings.bytes(),
            "problems", findings.problems(),
            "affected", findings.affected(),
            "whole", intactBackups,
            "restore", preview.document()),
        lines.toArray(String[]::new));
    return intact ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Replays a backup and its log on scratch state machines, and returns the problems found. */
  private List<String> replay(Archive archive, RestorePoint point, ProgressMeter progress)
      throws IOException {
    try (WorkDirectory work = new WorkDirectory(workDirectory)) {
      return new ReplayCheck(archive, work.workspace(), progress).check(point);
    }
  }
}
