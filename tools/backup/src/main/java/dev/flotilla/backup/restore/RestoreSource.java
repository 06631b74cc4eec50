package dev.flotilla.backup.restore;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.control.state.ClusterState;
import java.io.IOException;
import java.util.List;

/**
 * The data from which a cluster is restored: a point in a backup archive, a file from {@code
 * etcdctl snapshot save}, or RDB files.
 */
public interface RestoreSource extends AutoCloseable {
  /** Two runs return the same text if and only if they restore the same data. */
  String description();

  /** Returns the absolute path, or the bucket and its endpoint. */
  String canonicalLocation();

  /** Returns the name of the cluster that the data comes from, or an empty string for RDB files. */
  String cluster();

  /** Returns the point's time by the source cluster's replicated clock, by which keys expire. */
  long clusterClockMillis();

  /**
   * Returns an estimate of the restore point's actual time. This is earlier than {@link
   * #clusterClockMillis} if a fast wall clock had pushed the replicated time ahead.
   */
  default long wallClockMillis() {
    return clusterClockMillis();
  }

  /** Returns warnings for the operator that the selected point may not be the intended one. */
  default List<String> notices() {
    return List.of();
  }

  /** Returns the names of the MVCC groups, each of which holds an etcd keyspace. */
  List<String> etcdKeyspaces();

  /** Reads and verifies everything that {@link #rebuild} would read, without using disk space. */
  void verify() throws IOException;

  /** Builds the new cluster's groups. The source must stay open while they are used. */
  RestoredCluster rebuild(
      ClusterState initialState,
      Rebuild.Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException;

  @Override
  void close();
}
