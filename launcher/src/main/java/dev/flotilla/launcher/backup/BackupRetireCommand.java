package dev.flotilla.launcher.backup;

import dev.flotilla.control.source.SourceException;
import dev.flotilla.launcher.archive.BackupFailures;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla backup retire}, which makes the cluster stop monitoring the age of the
 * backups in a target.
 */
@Command(
    name = "retire",
    description = {
      "Tells the cluster to expect no more backups in a target.",
      "",
      "The status no longer shows the target's age, and its alert clears. The target is not accessed",
      "and need not exist.",
      "Stop its flotilla backup run first. A later backup registers the target again."
    })
final class BackupRetireCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TARGET", description = "The target, as flotilla status shows it.")
  private String target = "";

  @Mixin private ClusterOption cluster = new ClusterOption();
  @Mixin private OutputOption output = new OutputOption();

  private final Terminal terminal;

  BackupRetireCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    String name;
    try (AgentConnection connection = new AgentConnection(cluster)) {
      name =
          resolveTargetName(
              new TreeSet<>(
                  connection.source().readBackupRecord().getRecord().getTargetsMap().keySet()));
      connection.source().retire(name);
    } catch (SourceException e) {
      if (e.reason() == SourceException.Reason.REFUSED) {
        throw CommandFailure.failed(String.valueOf(e.getMessage()), "", e);
      }
      throw BackupFailures.of(e);
    } catch (IOException e) {
      throw BackupFailures.of(e);
    }
    output.print(
        terminal,
        Json.object("retired", name),
        "Retired " + name + ". Its backups stay where they are.");
    return ExitCode.DONE;
  }

  /**
   * Returns the name under which the cluster has recorded the target. Also accepts the path or URL
   * as it was passed to the backup commands, if exactly one recorded target matches. The recorded
   * name of an S3 target may end with {@code " at "} and the server's URL.
   */
  private String resolveTargetName(SortedSet<String> known) throws IOException {
    if (known.contains(target)) {
      return target;
    }
    File directory = new File(target);
    String bucket = target.replaceFirst("/+$", "");
    List<String> candidates =
        List.of(
            bucket,
            directory.toPath().toAbsolutePath().normalize().toString(),
            directory.getCanonicalPath());
    List<String> matches =
        known.stream()
            .filter(name -> candidates.contains(name) || name.startsWith(bucket + " at "))
            .toList();
    if (matches.size() != 1) {
      throw CommandFailure.failed(
          (matches.isEmpty() ? "The cluster knows no target " : "Several targets fit ")
              + target
              + ".",
          known.isEmpty() ? "" : "It knows: " + String.join(", ", known));
    }
    return matches.getFirst();
  }
}
