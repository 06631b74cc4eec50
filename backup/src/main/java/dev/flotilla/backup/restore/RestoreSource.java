package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.control.state.ClusterState;
import java.io.IOException;
import java.util.List;

/** One point of a backup target, the file of {@code etcdctl snapshot save}, or RDB files. */
public interface RestoreSource extends AutoCloseable {
  /** Names the point. Two runs have the same text exactly if they restore the same. */
  String description();

  /** The absolute path, or the bucket and its server. */
  String place();

  /** The name of the cluster that the data comes from; empty for RDB files. */
  String cluster();

  /** By the cluster's own time, from which its deadlines count. */
  long millis();

  /** When the point was taken, which is earlier if the cluster's time was ahead. */
  default long trueMillis() {
    return millis();
  }

  /** Sentences about a choice of the point that may not be the one meant. */
  default List<String> notices() {
    return List.of();
  }

  /** The names of the groups of the kind {@code mvcc}. */
  List<String> keyspaces();

  /** Reads and checks all that {@link #rebuild} would read, without room on a disk. */
  void readThrough() throws IOException;

  /** Builds the new cluster's groups. The source must stay open while they are used. */
  RestoredCluster rebuild(
      ClusterState founded, Rebuild.Options options, Workspace workspace, ProgressMeter progress)
      throws IOException;

  @Override
  void close();
}
