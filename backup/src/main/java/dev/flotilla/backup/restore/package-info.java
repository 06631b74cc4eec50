/**
 * Makes a new cluster from replayed groups. {@link dev.flotilla.backup.restore.Rebuild} builds the
 * states, and {@link dev.flotilla.backup.restore.RestoreTarget} gives them to empty nodes. Neither
 * has a thread or a clock.
 *
 * <p>Writes after the restored point are lost, but clients remember their numbers. So every counter
 * continues at the {@link dev.flotilla.backup.restore.Floor}: log indexes, slot revisions, epochs,
 * the revisions of keyspaces and their counts of leases. All history before it is gone, which is
 * how watchers learn that they must list again.
 */
@NullMarked
package dev.flotilla.backup.restore;

import org.jspecify.annotations.NullMarked;
