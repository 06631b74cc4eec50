package dev.flotilla.launcher.backup;

import dev.flotilla.backup.write.Pruner;
import dev.flotilla.backup.write.RetentionPlan;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.FlagValues;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "prune",
    description = {
      "Deletes old backups, and the objects that no other backup needs.",
      "",
      "The newest complete backup always stays. Generations from before a restore stay until you",
      "name them with --drop. While flotilla backup run writes to the target, it prunes by itself."
    })
final class BackupPruneCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Option(
      names = "--keep",
      paramLabel = "PERIOD",
      converter = FlagValues.Period.class,
      description = "How far back every time stays restorable, such as 14d. 1m is a minute.")
  private @Nullable Duration keep;

  @Option(
      names = "--drop",
      paramLabel = "NAME",
      description = "Instead of --keep: deletes this backup, or this earlier generation.")
  private @Nullable String drop;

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
    // A default could delete what the service was told to keep.
    if ((keep == null) == (drop == null)) {
      throw CommandFailure.usage(
          "Name either --keep or --drop.",
          "As in: flotilla backup prune " + target + " --keep 14d");
    }
    Terminal text = output.json() ? terminal.withoutText() : terminal;
    RetentionPlan plan;
    Instant cutOff = null;
    try (OpenArchive open = targetOptions.open(target)) {
      var _ = open.generations(null);
      try (AgentConnection agent = new AgentConnection(cluster);
          WriterSession session = agent.write(open.archive(), "prune", text)) {
        Pruner pruner = new Pruner(session, ProgressDisplay.meter(text), dryRun);
        if (keep == null) {
          plan = pruner.drop(Objects.requireNonNull(drop));
        } else {
          // Shown before anything is deleted: whoever wrote 1m may have meant a month.
          cutOff = pruner.cutOff(keep);
          text.line("The cut-off is " + cutOff + ". What is restorable since then stays.");
          plan = pruner.pruneBefore(cutOff);
        }
      }
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    output.print(
        terminal,
        Json.object(
            "dryRun",
            dryRun,
            "cutOff",
            cutOff == null ? null : cutOff.toString(),
            "backups",
            plan.backups(),
            "objects",
            plan.objects().size(),
            "bytes",
            plan.bytes()),
        "%s %d objects with %s, and %s."
            .formatted(
                dryRun ? "Would delete" : "Deleted",
                plan.objects().size(),
                Amounts.bytes(plan.bytes()),
                plan.backups().isEmpty()
                    ? "no backup"
                    : "the backups " + String.join(", ", plan.backups())));
    if (!plan.unreadable().isEmpty()) {
      throw CommandFailure.failed(
          "No object was deleted, because the manifest of %s is missing or damaged."
              .formatted(String.join(" and ", plan.unreadable())),
          "Put it back, or give that backup up with --drop " + plan.unreadable().getFirst());
    }
    return ExitCode.DONE;
  }
}
