package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import java.io.IOException;
import java.util.List;

/** One point of a backup target, or the file of {@code etcdctl snapshot save}. */
public interface RestoreSource extends AutoCloseable {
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
