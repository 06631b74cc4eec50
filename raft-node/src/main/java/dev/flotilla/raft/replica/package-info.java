/**
 * The Raft replica runtime, which connects the I/O-free consensus core of one group to the node's
 * log, network and state machine, on the node's event loop thread. {@link
 * dev.flotilla.raft.replica.Replica} feeds inputs to the core and carries out its effects.
 *
 * <h2>Membership</h2>
 *
 * A group's log identifies each replica by its incarnation, a random id that changes after data
 * loss (hazard H50 in docs/internals/hazards.md).
 *
 * <ul>
 *   <li>The first election of a group that is listed in the cluster file needs all voters and an
 *       operator's {@code flotilla init}. A node with an empty disk cannot tell whether the group
 *       is new or its own data was lost, and must not start a second, empty copy of the group.
 *   <li>The instruction to bootstrap a group in a running cluster names the initial members by
 *       their incarnations. So it needs no {@code init}, and a wiped node cannot bootstrap it
 *       again.
 *   <li>Messages from non-members are accepted only while there is no leader. A non-member's commit
 *       index, snapshot and timestamp do not count until the log lists it as a member.
 * </ul>
 *
 * <p>On a full disk, committed entries are not applied until there is space. Votes can still be
 * stored, because the node keeps a ballast file, which it deletes to make space for them.
 */
@NullMarked
package dev.flotilla.raft.replica;

import org.jspecify.annotations.NullMarked;
