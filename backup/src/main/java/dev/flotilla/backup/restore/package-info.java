/**
 * Makes a new cluster from replayed groups. {@link dev.flotilla.backup.restore.Rebuild} builds the
 * states, and {@link dev.flotilla.backup.restore.RestoreTarget} gives them to empty nodes. Neither
 * has a thread or a clock.
 *
 * <p>Writes after the restored point are lost, but clients remember their numbers. So every counter
 * continues at the {@link dev.flotilla.backup.restore.Floor}: log indexes, slot revisions, epochs,
 * the revisions of keyspaces and their counts of leases. All history before it is gone, which is
 * how watchers learn that they must list again.
 *
 * <p>The command sends each state to the group's founders as a <i>seed</i>. Only when all have
 * theirs does it found the groups, {@code meta} last. The founders record a random generation in
 * {@code IDENTITY}, and nodes of different generations refuse each other. A node without data takes
 * the generation of its cluster.
 *
 * <p>A time selects a cut by the true time, even if the cluster's time was ahead or the backup
 * command's clock was behind. Only the cuts of release 0.3 go by the cluster's time alone, and
 * those of a node whose clock was already ahead at its start. A time that the nodes' clocks have
 * skipped then selects the cut before it, with a notice.
 */
@NullMarked
package dev.flotilla.backup.restore;

import org.jspecify.annotations.NullMarked;
