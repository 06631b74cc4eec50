/**
 * One group's replica on this node. {@link dev.flotilla.raft.replica.Replica} steps the core and
 * carries out its effects; the other classes handle client requests, members, leadership transfers,
 * snapshots and compaction. All of it runs on the loop's thread.
 *
 * <h2>Who is a member</h2>
 *
 * A group's log registers each replica by its incarnation (H50).
 *
 * <ul>
 *   <li>The first election of a group in the cluster file needs all voters and {@code flotilla
 *       init}, because an empty disk may be a lost one.
 *   <li>The order to found a later group names its founders by their incarnations, so it needs no
 *       {@code init}, and a wiped node cannot found the group a second time.
 *   <li>Messages from non-members are accepted only while there is no leader. Their commit index,
 *       snapshot and time do not count until the log names the sender.
 * </ul>
 *
 * <p>On a full disk, committed entries wait for space, and votes use reserved space.
 */
@NullMarked
package dev.flotilla.raft.replica;

import org.jspecify.annotations.NullMarked;
