/**
 * Two-phase commit, on the participants' side. As in Percolator, the coordinator keeps no durable
 * state, and the commit decision is stored with the <i>primary</i>: the slot of the transaction's
 * first key, called "anchor" on the wire. Unlike in the textbook protocol, the primary's group
 * skips the prepare phase.
 *
 * <p>The coordinator runs in the balancer or client that sends the transaction to the groups, and
 * may fail after any step. The <i>resolver</i>, a background task of the nodes, then finishes the
 * transaction. Each <i>attempt</i> of a transaction has a new id, with a <i>ballot</i> that orders
 * transactions by age. The client's <i>session</i> stores the response in order to deduplicate
 * retries.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Prepare</b> goes to every group except the primary's. It evaluates that group's
 *       operations, locks all their keys, and stores the writes in the locks. The locks in one slot
 *       have a <i>lock number</i>, which is a new revision of that slot. From level 9 on, one
 *       {@link dev.flotilla.kv.record.PreparedRecord} stores the locks and numbers of all slots.
 *   <li><b>Commit</b> goes to the primary. It returns the session's response if there is one.
 *       Otherwise it executes the operations of the primary's group, and stores the response and a
 *       <i>decision</i> that lists the lock numbers. This is the commit point. A transaction within
 *       one group needs no other step.
 *   <li><b>Resolve</b> applies a lock whose number the decision lists, and drops any other lock.
 *   <li><b>Forget</b> deletes the decision, once every Resolve is acknowledged.
 *   <li><b>Abort</b> is sent by the resolver for a lock that has been held too long. It returns the
 *       decision if there is one, and otherwise raises the primary's <i>fence</i> (the highest
 *       aborted ballot) to the attempt's ballot.
 * </ol>
 *
 * <p>Balancers whose unconditional writes keep meeting each other's locks take turns in a {@link
 * dev.flotilla.kv.txn.CommitTurnQueue}. A turn changes none of these steps.
 *
 * <h2>Why it is safe</h2>
 *
 * <ul>
 *   <li>A locked key cannot change: writes and other transactions are rejected, and the key does
 *       not expire. Everything that Prepare has read is therefore still valid when Commit is
 *       applied.
 *   <li>A read waits for a lock with a pending write, which may have committed. The retried read
 *       ignores newer locks, because they were taken after the read began. A read also waits for a
 *       locked key that is past its expiry time, which is neither present nor absent until the lock
 *       is released.
 *   <li>A Commit with locks needs a ballot above the fence. Whichever of Commit and Abort comes
 *       first in the primary's log therefore wins, and an abort needs no per-attempt record.
 *   <li>A rejected step stores nothing. A failed operation is stored in the session like a success,
 *       so all attempts with the same sequence number get the same response, and at most one of
 *       them has a decision.
 *   <li>A read-only transaction reads all its groups twice. Equal versions prove that no key
 *       changed in between.
 * </ul>
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li><b>A step is duplicated or delayed.</b> A second Prepare either conflicts with the first
 *       one's locks, or takes locks with new numbers, which no decision lists. A second Commit is
 *       deduplicated by the session.
 *   <li><b>The coordinator fails.</b> The resolver lists old locks and decisions, and finishes
 *       them. The locks remain while the primary's group has no majority.
 *   <li><b>A slot migrates.</b> Locks, decisions and fences are records of their slot, and migrate
 *       with it. The freeze first splits the prepared records that have locks in its slots, and so
 *       does a Resolve that lists only some slots of one. A slot rejects every step while its
 *       ownership is being transferred.
 *   <li><b>The disk is full.</b> Resolve, Forget and Abort are still accepted.
 *   <li><b>The cluster is restored.</b> The restore resolves all locks by the decisions that had
 *       been stored at the restored point in time. A coordinator may outlive the restore, and try
 *       to commit a transaction whose locks and their writes are gone. Commit therefore rejects
 *       lock numbers up to the revision at which the restored state begins.
 *   <li><b>A group is recovered after losing its majority.</b> The group keeps its locks and
 *       decisions. If it has lost a step, a transaction may remain partially applied.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.txn;

import org.jspecify.annotations.NullMarked;
