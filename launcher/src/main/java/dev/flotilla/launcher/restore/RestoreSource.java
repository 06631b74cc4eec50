package dev.flotilla.launcher.restore;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One point of a backup target, or the file of {@code etcdctl snapshot save}. */
interface RestoreSource extends AutoCloseable {
  /** Finds the point without reading its data. */
  static RestoreSource open(String target, RestoreOptions options) throws IOException {
    RestoreGoal goal = options.goal();
    if (target.isBlank() || !Files.isRegularFile(Path.of(target))) {
      return ArchiveSource.open(options.target.open(target), goal, options.generation);
    }
    if (options.to != null || options.generation != null) {
      throw CommandFailure.usage(
          target + " is one snapshot, so --to and --generation have nothing to choose.", "");
    }
    return new SnapshotSource(Path.of(target));
  }

  /** Names the point. Two runs have the same text exactly if they restore the same. */
  String description();

  String cluster();

  long millis();

  /** The names of the groups of the kind {@code mvcc}. */
  List<String> keyspaces();

  /** The groups at the point. Closing the source closes them. */
  List<Replay> replay(Workspace workspace, ProgressMeter progress) throws IOException;

  @Override
  void close();
}
