/**
 * Founds a group again after it has lost its majority. {@link
 * dev.flotilla.backup.recover.GroupRecovery} runs the steps; nothing here has a thread, a socket or
 * a clock of its own.
 *
 * <pre>
 * step     where      effect
 * survey   all nodes  none; refuses while a quorum or a lost node answers
 * copy     survivors  a checkpoint and the rest of the log, committed or not
 * replay   here       all of the newest log, which may be the archive's
 * plan     here       slots, founders, and what is lost; the operator confirms
 * build    here       the first state of a new history, at the floor
 * stage    founders   they store that state, and do not use it yet
 * fence    meta       the lost nodes are removed, and the group's undecided moves aborted
 * stop     survivors  each keeps a copy of its replica for good, and deletes the replica
 * found    founders   they open new replicas; the first election needs all of them
 * </pre>
 *
 * <p>An interrupted run keeps no record of its progress, and a repeat starts over. That is safe
 * because the newest log is always in a replica, in a kept copy or in the archive, and because the
 * new group serves nobody until its last founder has it.
 *
 * <p>{@code meta} says which slots a recovered group owns. When {@code meta} itself is recovered,
 * the groups say it ({@link dev.flotilla.backup.recover.TableCorrection}), and the fence is a part
 * of the built state.
 *
 * <h2>What is left of a transaction</h2>
 *
 * <ul>
 *   <li>If the lost writes had none of its steps, it is whole: the recovered group keeps its locks
 *       and decisions, and the nodes end them.
 *   <li>If they had the group's own part, and the first key is in another group, that part may be
 *       missing.
 *   <li>If they had the commit, that group's part is missing, while other groups may have theirs. A
 *       retry with the same number repeats those.
 * </ul>
 *
 * <p>An archive that went on after the nodes' folders were put back from a copy is refused. If
 * {@code meta} was lost too, that is noticed only when a survivor of the group has a later write.
 */
@NullMarked
package dev.flotilla.backup.recover;

import org.jspecify.annotations.NullMarked;
