package dev.flotilla.launcher.backup;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.write.PruneResult;
import dev.flotilla.backup.write.Pruner;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla backup prune}, which applies a retention period to a target, or
 * deletes a single backup or an earlier generation. The command connects to the cluster in order to
 * exclude other writers.
 */
@Command(
    name = "prune",
    description = {
      "Deletes old backups, and the objects that no other backup needs.",
      "",
      "The newest intact backup is always kept: before a backup is deleted, a later one is read back.",
      "Generations from before a restore are kept until you name them with --drop. While flotilla",
      "backup run writes to the target, it prunes automatically."
    })
final class BackupPruneCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(
      names = "--keep",
      paramLabel = "PERIOD",
      converter = OptionConverters.Retention.class,
      description = "Retention period for point-in-time recovery, such as 14d.")
  private @Nullable Duration retention;

  @Option(
      names = "--drop",
      paramLabel = "NAME",
      description = "Instead of --keep: deletes this backup, or this earlier generation.")
  private @Nullable String drop;

  @Option(
      names = "--allow-last",
      description = "With --drop: deletes even if no intact backup remains.")
  private boolean allowLast;

  @Option(names = "--dry-run", description = "Only shows what would be deleted.")
  private boolean dryRun;

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private ClusterOption cluster = new ClusterOption();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupPruneCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    // A default for --keep could delete backups that "flotilla backup run" is set to retain.
    if ((retention == null) == (drop == null)) {
      throw CommandFailure.usage(
          "Name either --keep or --drop.",
          "As in: flotilla backup prune " + ShellWords.quote(target) + " --keep 14d");
    }
    if (allowLast && drop == null) {
      throw CommandFailure.usage("--allow-last needs --drop with the name of what may go.", "");
    }
    Terminal textTerminal = output.json() ? terminal.stderrOnly() : terminal;
    PruneResult result;
    String location;
    AtomicReference<Instant> cutOff = new AtomicReference<>();
    try (OpenArchive open = targetOptions.open(target)) {
      // Fails if the target has no backups.
      var _ = open.generations(null);
      location = open.archive().store().canonicalLocation();
      try (AgentConnection connection = new AgentConnection(cluster);
          WriterSession session =
              connection.openWriterSession(open.archive(), "prune", textTerminal)) {
        Pruner pruner = new Pruner(session, ProgressDisplay.meter(textTerminal), dryRun);
        if (retention == null) {
          result = pruner.drop(Objects.requireNonNull(drop), allowLast);
        } else {
          result =
              pruner.prune(
                  retention,
                  time -> {
                    cutOff.set(time);
                    textTerminal.line(
                        "The cut-off is " + time + ". What is restorable since then stays.");
                  });
        }
      }
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    List<String> problems = result.problems();
    output.print(
        terminal,
        Json.object(
            "dryRun",
            dryRun,
            "cutOff",
            Objects.toString(cutOff.get(), null),
            "backups",
            result.backups(),
            "objects",
            result.objects().size(),
            "bytes",
            result.bytes(),
            "problems",
            problems),
        "%s %d objects with %s, and %s. The target is %s."
            .formatted(
                dryRun ? "Would delete" : "Deleted",
                result.objects().size(),
                Amounts.bytes(result.bytes()),
                result.backups().isEmpty()
                    ? "no backup"
                    : "the backups " + String.join(", ", result.backups()),
                location));
    if (!problems.isEmpty()) {
      throw CommandFailure.failed(
          String.join(" ", problems.stream().map(BackupFailures::toSentence).toList()),
          hint(result));
    }
    return ExitCode.DONE;
  }

  /** Returns advice on the backups and objects that pruning had to keep. */
  private static String hint(PruneResult result) {
    if (!result.unreadable().isEmpty()) {
      return "Put it back, or give that backup up with --drop "
          + ShellWords.quote(result.unreadable().getFirst());
    }
    if (result.keptAsFallback().isEmpty()
        && result.failures().stream().noneMatch(ArchiveException::isUnreadableObject)) {
      return "Nothing is lost. Prune again when the target allows it.";
    }
    return "Take a new backup. flotilla backup verify names all damage.";
  }
}
