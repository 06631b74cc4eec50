/**
 * A segmented write-ahead log with group commit. Unlike in textbook Raft, all groups of a node
 * share one log, and one fsync covers them all. Hard states (term and vote), entries and bases (the
 * position just before a group's first entry) form one ordered stream of checksummed records
 * (hazard H13 in docs/internals/hazards.md). This package knows nothing of the Raft protocol.
 *
 * <h2>Torn tail or damage (hazard H34)</h2>
 *
 * <p>The records of one sync are written as a batch, or as several when they exceed the buffer. A
 * batch has a checksum over its whole content and two numbers: its own, which counts all batches of
 * the log from 1, and {@code syncedBelow}. Every batch with a number below {@code syncedBelow} had
 * been fsynced successfully before this one was written. Within one sync, the kernel may write
 * later sectors to disk and not earlier ones. So a valid batch after an invalid one does not prove
 * damage, but its {@code syncedBelow} may:
 *
 * <pre>
 *   1 2 3 x            nothing follows x          torn: power failed while x was written; truncate
 *   1 2 3 x 5(below 4) 4 and 5 are one sync       torn: their sync never returned; truncate
 *   1 2 3 x 5(below 5) 4 had been fsynced         damage: 4 may have been acknowledged; refuse
 * </pre>
 *
 * <p>When batch n is missing or invalid, recovery searches every sector after it, in this segment
 * and all later ones, for a valid batch with {@code syncedBelow > n}.
 *
 * <ul>
 *   <li>If there is one, the log is refused with {@link dev.flotilla.raft.log.LogDamagedException}.
 *       {@link dev.flotilla.raft.log.LogRepair} then finds the groups that have lost something, and
 *       replaces the log by what is left.
 *   <li>If there is none, n was never acknowledged, since that happens only after its sync.
 *       Everything from n on is truncated, durably, before anything else is written.
 * </ul>
 *
 * <p>Damage to the very last batch cannot be distinguished from a torn write. To keep that window
 * small, an idle log is sealed with an empty batch, which proves that the last sync completed; see
 * {@link dev.flotilla.raft.log.WriteAheadLog#seal}.
 *
 * <p>No later batch can prove that the newest segments have vanished, so the name of a file records
 * how far the log has reached ({@code SegmentMarker}).
 *
 * <p>A batch also names its segment and carries the checksum of the batch before it, so that stale
 * or misplaced bytes with a valid checksum are rejected.
 *
 * <p>After a crash of the process, recovery may read data that is only in the kernel's cache, even
 * after a failed fsync that marked the pages clean (hazard H32). So it writes the records of the
 * last sync to a new segment and fsyncs, before it treats them as durable.
 *
 * <h2>Segments</h2>
 *
 * <p>A segment gets its final name only when its header is durable, and the directory is fsynced
 * before the segment is used (hazard H33). A background executor fills it with zeros beforehand, so
 * that no sync waits for the file system to allocate blocks. A sync never spans two segments.
 *
 * <p>A segment begins with a checkpoint of every group: base, hard state, last index. Segments are
 * deleted oldest first, when no group has a live entry in them and everything that makes them
 * obsolete is durable. At each restart, the checkpoints are compared with the replayed state.
 *
 * <h2>Failure</h2>
 *
 * <p>The first write or fsync that fails poisons the log: that call and all later ones throw, and
 * the process must end (hazard H32). A full disk is such a failure only when it hits the active
 * segment and no reserved space is left ({@link dev.flotilla.raft.log.WriteAheadLog#reserveSpace}).
 * When it hits the preparation of the next segment, the log stays in the current one and tries
 * again later.
 *
 * <h2>Replicas</h2>
 *
 * <p>A replica's identity, term and vote are stored outside the log too, in two copies ({@link
 * dev.flotilla.raft.log.ReplicaFile}): a damaged log must not make it forget a vote.
 */
@NullMarked
package dev.flotilla.raft.log;

import org.jspecify.annotations.NullMarked;
