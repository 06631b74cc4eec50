package dev.flotilla.control.source;

import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.RecordReply;

/**
 * The exclusive lease to write to a target (backup storage location). The lease is renewed
 * automatically until it is closed. Thread-safe.
 */
public interface WriterLease extends AutoCloseable {

  /**
   * Returns the metadata group's record of backup progress as of the lease's acquisition. The
   * record has the previous writer's newest restorable point and the generation (the id of the
   * cluster's current history, which a restore changes).
   */
  BackupRecord record();

  /**
   * Reports the newest restorable point, and which log entries the nodes may compact.
   *
   * @throws SourceException with {@code LEASE_LOST} if another writer has taken the lease
   */
  RecordReply report(ArchiveProgress progress) throws SourceException;

  /**
   * Starts a new generation that descends from the given one, because the cluster's history has
   * diverged from what the target holds. Does nothing unless the given generation is still current.
   * Nodes of release 0.3 ignore the request.
   *
   * @return the updated record
   */
  BackupRecord leaveGeneration(long generation) throws SourceException;

  /**
   * Checks locally, without an RPC, that no other writer can hold the lease. Call this before
   * deleting from the target.
   *
   * @throws SourceException with {@code LEASE_LOST}, or with {@code UNAVAILABLE} while the lease
   *     cannot be renewed
   */
  void check() throws SourceException;

  /**
   * Releases the lease, or lets it expire if that fails. If the last {@link #report} indicated
   * continuous log archiving, the nodes retain unarchived entries for some minutes, so that the
   * next writer can continue without a gap.
   */
  @Override
  void close();
}
