package dev.flotilla.control.source;

import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.RecordReply;
import java.time.Duration;

/**
 * The interface through which a backup reads from a cluster. Each call follows leader changes and
 * retries for a limited time. Thread-safe.
 *
 * <p>A backup first acquires the lease for its target (storage location), so that the nodes retain
 * their logs. It then takes a checkpoint of each group and a consistent cut (one log position per
 * group), and reads the log from each checkpoint up to the cut. If the cut includes a group that
 * has no checkpoint yet, the backup needs that checkpoint and then a later cut.
 */
public interface ClusterSource extends AutoCloseable {

  /** Returns the cluster's name, feature level and groups. A cut may include later groups. */
  ClusterLayout layout() throws SourceException;

  /** Linearizably reads each target's lease and progress, and the metadata group's time. */
  RecordReply readBackupRecord() throws SourceException;

  /**
   * Acquires the exclusive lease to write to a target. From then on, the nodes retain the log
   * entries that the target lacks.
   *
   * @param target the target's name, at most 1,024 characters
   * @param name identifies the lease holder to operators
   * @param ttl how long the lease lasts without a renewal, from one second to ten minutes
   * @throws SourceException with {@code LEASE_TAKEN} and the holder's name, without waiting, if
   *     another writer holds the lease
   */
  WriterLease acquireWriterLease(String target, String name, Duration ttl) throws SourceException;

  /** Takes a cut at an instant after this call began, retrying failed attempts with backoff. */
  Cut takeCut() throws SourceException;

  /**
   * Takes a checkpoint, on a follower if possible. The checkpoint includes every entry that any
   * reachable replica knows to be committed.
   *
   * @param preferredNode the node of the group's previous checkpoint, whose files will be largely
   *     unchanged, or 0 for no preference
   */
  SourceCheckpoint checkpoint(int group, int preferredNode) throws SourceException;

  /**
   * Reads committed entries without waiting for new ones. The entries come from the leader, or from
   * any replica if there is no leader or it lacks them.
   *
   * @param maxBytes the page size, at most 4 MiB
   * @throws SourceException with {@code COMPACTED} if no reachable replica has the entry at {@code
   *     fromIndex}
   */
  LogPage readLog(int group, long fromIndex, int maxBytes) throws SourceException;

  @Override
  void close();
}
