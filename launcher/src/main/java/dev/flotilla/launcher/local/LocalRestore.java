package dev.flotilla.launcher.local;

import dev.flotilla.launcher.archive.RestoreOptions;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.server.json.Json;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * Implements {@code flotilla up --restore}. Runs {@code flotilla restore} in a child process, so
 * that the nodes' JVM does not load the libraries for S3 and for decrypting backups.
 */
final class LocalRestore {
  private static final long POLL_MILLIS = 100;
  private static final long STOP_TIMEOUT_SECONDS = 10;
  private static final int MAX_KEPT_LINES = 100;

  @Option(
      names = "--restore",
      paramLabel = "TARGET",
      arity = "1..*",
      description =
          "Starts a new cluster from a backup: a directory, s3://BUCKET/PREFIX, a file from etcdctl snapshot save, or RDB files of Redis. The data directory must be empty.")
  private List<String> locations = new ArrayList<>();

  @Mixin private RestoreOptions options = new RestoreOptions();

  boolean isRequested() {
    return !locations.isEmpty();
  }

  /**
   * Validates the options, the data directory and the backup, without changing anything. Returns
   * null without {@code --restore}.
   *
   * @param newLimits the new cluster's size limits if {@code --fresh} is about to delete the
   *     directory's existing data, and otherwise null
   */
  DataDirectory.@Nullable RestoreSpec check(
      DataDirectory directory, Tuning.@Nullable Limits newLimits)
      throws IOException, InterruptedException {
    boolean fresh = newLimits != null;
    boolean interrupted = directory.isRestoring();
    boolean hasCluster = Files.exists(directory.configFile());
    if (locations.isEmpty()) {
      if (!options.arguments().isEmpty()) {
        throw CommandFailure.usage(
            options.arguments().getFirst().replaceFirst("=.*", "") + " needs --restore.", "");
      }
      if (interrupted && hasCluster && !fresh) {
        throw CommandFailure.badConfiguration(
            "A restore into " + directory.path() + " has not finished.",
            "Repeat it with --restore, or start an empty cluster with --fresh.");
      }
      return null;
    }
    if (hasCluster && !interrupted && !fresh) {
      throw CommandFailure.badConfiguration(
          "Nothing was changed: %s is not empty, but holds a cluster.".formatted(directory.path()),
          "Start that one without --restore, choose another --data-dir, or delete it with --fresh.");
    }
    // If a cluster is about to be deleted, read the whole backup first: that cluster may be the
    // last intact copy of the data.
    return describeBackup(
        newLimits != null && hasCluster && !interrupted
            ? command(
                "--describe",
                "--output=json",
                "--read-data=true",
                "--work-dir=" + directory.restoreDirectory(),
                "--key-bytes=" + newLimits.keyBytes(),
                "--value-bytes=" + newLimits.maxValueBytes())
            : command("--describe", "--output=json"));
  }

  private DataDirectory.RestoreSpec describeBackup(ProcessBuilder command)
      throws IOException, InterruptedException {
    Process process = command.start();
    // Any number of warnings may precede the result, which is the last line.
    Deque<String> lines = new ArrayDeque<>(List.of(""));
    process
        .inputReader(StandardCharsets.UTF_8)
        .lines()
        .forEach(line -> {
          if (lines.size() == MAX_KEPT_LINES) {
            lines.removeFirst();
          }
          lines.add(line);
        });
    int status = process.waitFor();
    String output = String.join("\n", lines);
    String last = lines.getLast();
    JsonNode document =
        Json.parseObject(last.getBytes(StandardCharsets.UTF_8))
            .orElseGet(Json.MAPPER::createObjectNode);
    if (status != ExitCode.DONE) {
      throw new CommandFailure(
          status,
          document.path("error").asString(output.strip()),
          document.path("advice").asString(""));
    }
    return new DataDirectory.RestoreSpec(
        document.path("cluster").asString(),
        document.path("keyspaces").valueStream().map(JsonNode::asString).toList());
  }

  /**
   * Restores the backup into the nodes, which are starting up. A marker file exists until the
   * restore is complete, and so reveals an interrupted one.
   *
   * @param limits the size limits that the nodes run with
   * @param quiet whether to print only warnings and errors
   * @return false if the restore was cancelled
   */
  boolean run(
      DataDirectory directory,
      Tuning.Limits limits,
      Terminal terminal,
      boolean quiet,
      BooleanSupplier cancelled)
      throws IOException, InterruptedException {
    terminal.progress("");
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--cluster=" + directory.configFile(),
                "--work-dir=" + directory.restoreDirectory(),
                "--pending-file=" + directory.restoreMarker(),
                "--override=limits.key-bytes=" + limits.keyBytes(),
                "--override=limits.mailbox-bytes=" + limits.mailboxBytes(),
                "--timeout=3m",
                "--open")); // Every new cluster of flotilla up starts without access control.
    if (limits.valueBytes() != null) {
      arguments.add("--override=limits.value-bytes=" + limits.valueBytes());
    }
    Process process =
        command(arguments.toArray(String[]::new))
            .redirectErrorStream(false)
            .redirectError(Redirect.INHERIT)
            .redirectOutput(quiet ? Redirect.DISCARD : Redirect.INHERIT)
            .start();
    try {
      while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        if (cancelled.getAsBoolean()) {
          return false;
        }
      }
    } finally {
      // Try SIGTERM first, which lets the child delete the data that it has decrypted.
      process.destroy();
      if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    }
    if (process.exitValue() == ExitCode.DONE) {
      FileTree.delete(directory.restoreDirectory());
      return true;
    }
    if (cancelled.getAsBoolean()) {
      return false;
    }
    throw new CommandFailure(
        process.exitValue(),
        "The restore " + ExitCode.describe(process.exitValue()) + ".",
        "Follow the advice of the error above, if it has any, and repeat the command.");
  }

  private ProcessBuilder command(String... extraArguments) {
    List<String> command =
        new ArrayList<>(List.of(StartScript.require(StartScript.path(), "--restore"), "restore"));
    command.addAll(options.arguments());
    command.addAll(List.of(extraArguments));
    command.add("--");
    command.addAll(locations);
    return StartScript.processBuilder(command).redirectInput(new File("/dev/null"));
  }
}
