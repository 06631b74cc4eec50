package dev.flotilla.control.source;

import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.RecordReply;
import java.time.Duration;

/**
 * What a backup reads from a cluster. Thread-safe. Each call follows changes of leaders and retries
 * for a limited time.
 *
 * <p>A backup takes the lease, so that the nodes keep their logs. Then it takes a checkpoint of
 * each group, a cut, and the log from each checkpoint to the cut. A group of the cut that has no
 * checkpoint yet needs one, and then a later cut.
 */
public interface ClusterSource extends AutoCloseable {

  /** The cluster's name, level and groups. A cut may have newer groups. */
  ClusterLayout layout() throws SourceException;

  /** The record of backups and {@code meta}'s time, read linearizably. */
  RecordReply record() throws SourceException;

  /**
   * Becomes the one writer of a target. From now on the nodes keep the entries that it lacks.
   *
   * @param target its name, at most 1,024 characters
   * @param name tells an operator who has the lease
   * @param ttl how long the lease lasts without a renewal, from a second to ten minutes
   * @throws SourceException {@code LEASE_TAKEN} at once, naming the other writer
   */
  WriterLease acquire(String target, String name, Duration ttl) throws SourceException;

  /** Takes a cut that begins after this call. Pauses longer after each void one. */
  Cut cut() throws SourceException;

  /**
   * Takes a checkpoint, on a follower if possible. It has all that any replica which answers knows
   * to be committed.
   *
   * @param preferredNode the node of the group's last checkpoint, whose files are largely the same;
   *     0 = none
   */
  SourceCheckpoint checkpoint(int group, int preferredNode) throws SourceException;

  /**
   * Reads committed entries, from the leader, or from any replica if the leader lacks them or there
   * is none. Does not wait for new ones.
   *
   * @param maxBytes at most 4 MiB
   * @throws SourceException {@code COMPACTED} when no replica that answers has the first entry
   */
  LogPage readLog(int group, long fromIndex, int maxBytes) throws SourceException;

  @Override
  void close();
}
