package dev.flotilla.control.source;

import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.BackupRecord;
import dev.flotilla.proto.source.v1.RecordReply;

/** The right to write to a target. It renews itself until it is closed. Thread-safe. */
public interface WriterLease extends AutoCloseable {

  /**
   * The record when the lease was taken, with the generation and what the last writer left
   * restorable.
   */
  BackupRecord record();

  /**
   * Tells the nodes which entries they may compact, and the newest restorable point.
   *
   * @throws SourceException {@code LEASE_LOST} when another writer has taken the lease
   */
  RecordReply report(ArchiveProgress progress) throws SourceException;

  /**
   * Begins a generation that descends from this one, unless the cluster has left it already. Nodes
   * of release 0.3 stay in it.
   *
   * @return the record afterwards
   */
  BackupRecord leaveGeneration(long generation) throws SourceException;

  /**
   * Checks, without a call, that no other writer can have the lease. Do so before a delete.
   *
   * @throws SourceException {@code LEASE_LOST}, or {@code UNAVAILABLE} while it cannot be renewed
   */
  void check() throws SourceException;

  /**
   * Gives the lease up; if that fails, it expires. If the last report was continuous, the nodes
   * keep their logs for a successor for some minutes.
   */
  @Override
  void close();
}
