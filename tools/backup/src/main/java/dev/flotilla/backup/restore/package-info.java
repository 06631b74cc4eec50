/**
 * Point-in-time restore into a new cluster. {@link dev.flotilla.backup.restore.Rebuild} builds the
 * new groups' states from the replayed old groups, and {@link
 * dev.flotilla.backup.restore.RestoreTarget} installs them on empty nodes. Neither uses threads or
 * clocks.
 *
 * <p>Writes after the restore point are lost, but clients remember their revisions. So every
 * counter resumes at a higher value, the {@link dev.flotilla.backup.restore.CounterFloor}: log
 * indexes, slot revisions, slot table versions, and the revisions and lease counters of etcd
 * keyspaces. All earlier history counts as compacted, which makes watchers list again.
 *
 * <p>{@code flotilla restore} sends each state, called a <i>seed</i>, to the group's initial
 * voters. The nodes record a random generation in their {@code IDENTITY} file, and nodes of
 * different generations reject each other. A node without data adopts the generation of its
 * cluster.
 *
 * <p>A requested time selects the right cut even if the cuts' timestamps are ahead or the backup
 * process's clock was behind; see {@link dev.flotilla.backup.format.CutTime}. The timestamp alone
 * is used only for cuts written by release 0.3, or taken by a node whose clock was already ahead at
 * startup. In those cases a time that the timestamps jumped over selects the preceding cut, with a
 * notice.
 */
@NullMarked
package dev.flotilla.backup.restore;

import org.jspecify.annotations.NullMarked;
