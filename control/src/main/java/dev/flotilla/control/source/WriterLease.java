package dev.flotilla.control.source;

import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.RecordReply;

/** The exclusive lease to write to a target, renewed automatically until closed. Thread-safe. */
public interface WriterLease extends AutoCloseable {

  /**
   * Returns the backup record as of the lease's acquisition, with the previous writer's progress.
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
   * diverged from what the target holds, and returns the updated record. Does nothing unless the
   * given generation is still current.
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
