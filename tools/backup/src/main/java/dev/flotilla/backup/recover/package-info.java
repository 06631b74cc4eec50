/**
 * Recovery from permanent quorum loss: bootstraps a Raft group again from its newest surviving log.
 * Unlike etcd's {@code --force-new-cluster}, it compares the logs of all survivors and of the
 * backup archive. {@link dev.flotilla.backup.recover.GroupRecovery} runs the steps; the caller
 * supplies the thread, the network and the clock. Below, {@code meta} is the metadata group, a move
 * is a slot migration, and counters are values that must never go back, such as revisions.
 *
 * <pre>
 * step       where       effect
 * survey     all nodes   none; refuses while a quorum or a node declared lost responds
 * copy       survivors   copies a checkpoint and the rest of the log, committed or not
 * replay     locally     applies all of the newest log, which may be the archive's
 * plan       locally     lists slots, new voters and data loss; the operator confirms
 * build      locally     builds the initial state, with counters above all earlier values
 * stage      new voters  stores that state without using it yet
 * fence      meta        removes the lost nodes, and aborts the group's undecided moves
 * stop       survivors   keeps a permanent copy of each replica, and deletes the replica
 * bootstrap  new voters  opens the new replicas; the first election needs all of them
 * </pre>
 *
 * <p>An interrupted run keeps no record of its progress, and a retry starts over. This is safe
 * because the newest log is always in a replica, in a kept copy or in the archive, and because the
 * new group serves no requests until all its voters are bootstrapped.
 *
 * <p>{@code meta} determines which slots a recovered group owns. When {@code meta} itself is
 * recovered, ownership is derived from the groups ({@link
 * dev.flotilla.backup.recover.TableCorrection}), and the fence step's changes are included in the
 * built state.
 *
 * <h2>Effect on two-phase commits</h2>
 *
 * <ul>
 *   <li>If the lost writes include none of a transaction's steps, the transaction stays atomic: the
 *       recovered group keeps its locks and decisions, and the nodes resolve them.
 *   <li>If the lost writes include this group's share of a transaction whose primary (first) key is
 *       in another group, that share may be missing.
 *   <li>If the lost writes include the commit, this group's share is missing, while other groups
 *       may have applied theirs. A client's retry is not deduplicated, and applies them again.
 * </ul>
 *
 * <p>If an operator has replaced the nodes' data directories with an older copy, an archive that
 * extends beyond that copy is rejected. If {@code meta} was lost too, the rollback is detected only
 * when a survivor of the group has a later write.
 */
@NullMarked
package dev.flotilla.backup.recover;

import org.jspecify.annotations.NullMarked;
