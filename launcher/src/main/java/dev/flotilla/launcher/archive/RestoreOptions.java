package dev.flotilla.launcher.archive;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.restore.ArchiveSource;
import dev.flotilla.backup.restore.CounterFloor;
import dev.flotilla.backup.restore.RestoreSource;
import dev.flotilla.backup.restore.SnapshotSource;
import dev.flotilla.common.text.ForeignFormats;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.offline.RdbFiles;
import dev.flotilla.launcher.offline.RdbRestoreSource;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command-line options that select what to restore: a cut within one generation of a target, a
 * snapshot file or Redis RDB files.
 */
public final class RestoreOptions {
  @Option(
      names = "--to",
      paramLabel = "TIME|BACKUP|end",
      description =
          "What to restore: the newest restore point at or before a time such as 2026-03-01T14:04:00Z or -5m, one backup, or the whole archived log (end). Default: latest, the newest restore point.")
  private @Nullable String to;

  @Option(
      names = "--generation",
      paramLabel = "NAME",
      description =
          "The generation (timeline) to restore, if several in the target contain the restore point.")
  private @Nullable String generation;

  @Option(
      names = "--shift-ttl",
      description = "Preserves each key's remaining TTL instead of its absolute expiry time.")
  private boolean shiftTtl;

  @Option(
      names = "--floor",
      paramLabel = "NUMBER",
      description =
          "The minimum for new revisions. Needed only if lost writes had revisions above the Unix time in microseconds.")
  private long minRevision;

  @Option(
      names = "--partial",
      description =
          "With RDB files: bootstraps the cluster even if keys are skipped or duplicated, or append-only files are left out.")
  private boolean partial;

  @Mixin private TargetOptions target = new TargetOptions();

  private final Instant now = Instant.now();

  public boolean shiftTtl() {
    return shiftTtl;
  }

  /** Returns the floor for new revisions, which keeps those of lost writes from being reused. */
  public long minRevision() {
    return minRevision;
  }

  /**
   * Opens the source and locates the restore point, without reading its data.
   *
   * @throws CommandFailure if an option is invalid
   */
  public RestoreSource open(List<String> locations, ScratchFiles scratch, Terminal terminal)
      throws IOException {
    RestoreGoal goal = goal();
    Optional<RdbFiles> files = RdbFiles.of(locations, partial, terminal::printErr);
    if (files.isEmpty()) {
      return openBackup(locations.getFirst(), goal);
    }
    if (to != null || generation != null || shiftTtl) {
      throw CommandFailure.usage("RDB files take no --to, --generation or --shift-ttl.", "");
    }
    Supplier<CopyProgress> progress =
        () ->
            new CopyProgress(
                "read", System::nanoTime, CopyProgress.LOG_INTERVAL, terminal::printErr);
    return new RdbRestoreSource(files.get(), partial, scratch, progress, terminal::printErr);
  }

  private RestoreSource openBackup(String location, RestoreGoal goal) throws IOException {
    if (partial) {
      throw CommandFailure.usage("--partial needs RDB files.", "");
    }
    if (location.isBlank() || !Files.isRegularFile(Path.of(location))) {
      OpenArchive open = target.open(location);
      return ArchiveSource.open(open.archive(), open::close, goal, generation);
    }
    rejectForeignFormat(Path.of(location));
    if (to != null || generation != null) {
      throw CommandFailure.usage(
          location + " is one snapshot, so --to and --generation have nothing to choose.", "");
    }
    return new SnapshotSource(Path.of(location));
  }

  /** Rejects a file whose first bytes identify a known format other than a Flotilla snapshot. */
  private static void rejectForeignFormat(Path file) throws IOException {
    byte[] head;
    try (InputStream in = Files.newInputStream(file)) {
      head = in.readNBytes(ForeignFormats.HEAD_BYTES);
    }
    Optional<String> kind = ForeignFormats.describe(head);
    if (kind.isPresent() && !ForeignFormats.isSnapshot(head)) {
      throw CommandFailure.failed(
          file + " is no snapshot of Flotilla. It is " + kind.get() + ".", "");
    }
  }

  private RestoreGoal goal() {
    // The limit is 2^53, below which integers are exact in JSON.
    if (minRevision < 0 || minRevision >= CounterFloor.LIMIT) {
      throw CommandFailure.usage("--floor must be from 0 to " + (CounterFloor.LIMIT - 1) + ".", "");
    }
    return goal(to, now);
  }

  /** Parses the option {@code --to}, which selects the point in time to restore. */
  public static RestoreGoal goal(@Nullable String to, Instant now) {
    try {
      return to == null ? new RestoreGoal.NewestCut() : RestoreGoal.parse(to, now);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage("--to: " + e.getMessage() + ".", "");
    }
  }

  /**
   * Returns these options as arguments for a child process. A relative time is converted to an
   * absolute one, so that both processes select the same restore point.
   */
  public List<String> arguments() {
    List<String> arguments = new ArrayList<>(target.arguments());
    if (to != null) {
      arguments.add(
          "--to="
              + (goal() instanceof RestoreGoal.Time(long millis)
                  ? Instant.ofEpochMilli(millis)
                  : to));
    }
    if (generation != null) {
      arguments.add("--generation=" + generation);
    }
    if (shiftTtl) {
      arguments.add("--shift-ttl");
    }
    if (partial) {
      arguments.add("--partial");
    }
    if (minRevision != 0) {
      arguments.add("--floor=" + minRevision);
    }
    return arguments;
  }
}
