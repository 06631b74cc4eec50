/**
 * Continuous log archiving with periodic base backups, for point-in-time recovery. This is the
 * service behind {@code backup run}. Unlike a single database's WAL archive, it covers many Raft
 * logs, so it also records cuts: consistent sets of log positions, one per group. The service
 * repeats three tasks, either on separate threads or sequentially:
 *
 * <ol>
 *   <li>collect: take a cut, and copy the groups' committed entries into segments in a spool on the
 *       local disk
 *   <li>upload: move segments from the spool to the target (backup storage location), in order
 *   <li>maintain: take a backup when one is due, prune, and merge small segments
 * </ol>
 *
 * <p>Collecting never calls the target, so it continues while the target is down. When the spool is
 * full, collecting pauses, and the nodes retain the uncollected entries until their write-ahead
 * logs reach the maximum size. If they then compact uncollected entries, the current chain
 * (gap-free run of segments) ends. The next cut begins a new chain, which needs a new backup.
 *
 * <p>From feature level 5 on, a newly added group joins the chain with its first entry, and needs
 * no new backup.
 *
 * <p>If the cluster's log diverges from the archived log, the nodes' data directories were rolled
 * back to a copy. The service then begins a new generation (timeline), so that the two histories
 * are stored in separate directories.
 *
 * <h2>Outages</h2>
 *
 * <ul>
 *   <li>While the metadata group has no leader, segments wait in the spool, as they do while the
 *       target is down.
 *   <li>A minute without a cut is a gap in the restorable times. The logs of the groups that were
 *       in an earlier cut are still archived, for {@code restore --to end}.
 *   <li>When a new generation begins, the segments still in the spool are never uploaded. If the
 *       data directories were rolled back to a copy that predates the service's start, the service
 *       exits.
 *   <li>If objects disappear from the target, the next pruning run detects the loss, and the
 *       service takes a new backup.
 *   <li>The end of the log is recorded in the inventory (the target's catalog) once per minute. If
 *       the service is killed and the unrecorded segments are lost too, the loss is detected only
 *       at its next start.
 * </ul>
 *
 * <p>The service needs both the cluster and the target to start. Afterwards it logs each failure
 * and retries, unless the cluster denies it access or another backup process has taken over the
 * target.
 */
@NullMarked
package dev.flotilla.backup.service;

import org.jspecify.annotations.NullMarked;
