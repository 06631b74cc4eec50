package dev.flotilla.launcher.backup;

import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.write.BackupJob;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.archive.OpenArchive;
import dev.flotilla.launcher.archive.ProgressDisplay;
import dev.flotilla.launcher.archive.TargetOptions;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code flotilla backup create}, which writes one online backup to a target. */
@Command(
    name = "create",
    description = {
      "Takes one backup while the cluster keeps serving.",
      "",
      "The backup contains every write that was acknowledged before the command began. Files that the",
      "target already has are not uploaded again. An interrupted command can be repeated."
    })
final class BackupCreateCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = TargetOptions.TARGET_HELP)
  private String target = "";

  @Mixin private TargetOptions targetOptions = new TargetOptions();
  @Mixin private WriteOptions writeOptions = new WriteOptions();
  @Mixin private ClusterOption cluster = new ClusterOption();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupCreateCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    Terminal textTerminal = output.json() ? terminal.stderrOnly() : terminal;
    try (OpenArchive open = writeOptions.open(targetOptions, target);
        AgentConnection connection = new AgentConnection(cluster);
        WriterSession session =
            connection.openWriterSession(open.archive(), "create", textTerminal)) {
      if (session.wasEmptied()) {
        terminal.printErr(
            "The target is empty, but the cluster has had backups there. Is its disk mounted?");
      }
      BackupJob.Result result =
          new BackupJob(session, ProgressDisplay.meter(textTerminal), writeOptions.readBack())
              .run();
      BackupManifest backup = result.manifest();
      String time = Instant.ofEpochMilli(CutTime.of(backup.getCut())).toString();
      String location = open.archive().store().canonicalLocation();
      output.print(
          terminal,
          Json.object(
              "id", backup.getId(),
              "time", time,
              "target", location,
              "generation", session.generation(),
              "groups", backup.getGroupsCount(),
              "bytes", result.bytes(),
              "sentBytes", result.sentBytes()),
          "Backup %s is complete: %d groups as of %s, %s, of which %s were sent. It is in %s."
              .formatted(
                  backup.getId(),
                  backup.getGroupsCount(),
                  time,
                  Amounts.bytes(result.bytes()),
                  Amounts.bytes(Math.min(result.sentBytes(), result.bytes())),
                  location));
      return ExitCode.DONE;
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
  }
}
