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
 */
@NullMarked
package dev.flotilla.backup.recover;

import org.jspecify.annotations.NullMarked;
