/**
 * A group's part in transactions. The coordinator, which runs in a router, sends the steps, and may
 * die after any of them. The <i>anchor</i> is the slot of a transaction's first key. Each
 * <i>attempt</i> has a new id, with a ballot that tells its age.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Prepare</b> goes to every group but the anchor's. It evaluates that group's operations,
 *       locks every key that they name, and stores the writes in the locks. The locks of one slot
 *       have a <i>number</i>, which is a new revision of that slot.
 *   <li><b>Commit</b> goes to the anchor. It returns the session's answer if there is one.
 *       Otherwise it executes its own operations, and stores the answer and a <i>decision</i> that
 *       lists the numbers. The transaction takes effect here. One within a group needs no other
 *       step.
 *   <li><b>Resolve</b> applies a lock whose number the decision lists, and drops any other.
 *   <li><b>Forget</b> deletes the decision, once every Resolve is confirmed.
 *   <li><b>Abort</b> comes from the resolver, for a lock that has stayed too long. It returns the
 *       decision. Without one, it raises the anchor's <i>fence</i> to the ballot.
 * </ol>
 *
 * <h2>Why it is safe</h2>
 *
 * <ul>
 *   <li>Nothing changes a locked key: writes and other transactions are refused, and it does not
 *       expire. So when Commit applies, all that Prepare has seen still holds.
 *   <li>A read waits for a lock with a write, which may have committed. Its retry passes later
 *       locks, because they were taken after the read began. It also waits for a locked key that is
 *       due, which is neither present nor absent until the lock ends.
 *   <li>A Commit with locks needs a ballot above the fence. So of Commit and Abort, the first in
 *       the anchor's log wins, and an abort leaves no record of its own.
 *   <li>A refusal stores nothing. A failed operation is stored in the session like a success, so
 *       all attempts with one number get one answer, and at most one of them has a decision.
 *   <li>A snapshot reads all its groups twice. Equal stamps prove that no key changed in between.
 * </ul>
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li><b>A step comes twice or late.</b> A second Prepare meets the first one's locks, or takes
 *       locks with new numbers, which no decision lists. A second Commit meets the session.
 *   <li><b>The coordinator dies.</b> The resolver lists old locks and decisions, and ends them.
 *       While the anchor's group has no majority, the locks stay.
 *   <li><b>A slot moves.</b> Locks, decisions and fences are records of their slot, and move with
 *       it. A frozen slot refuses every step.
 *   <li><b>The disk is full.</b> Resolve, Forget and Abort are still accepted.
 *   <li><b>The cluster is restored.</b> The restore ends all locks as the decisions of its cut say.
 *       A coordinator may outlive it, so Commit refuses numbers up to the restore's <i>floor</i>.
 *   <li><b>A group is recovered.</b> It keeps its locks and decisions. If it has lost a step, half
 *       of a transaction can remain.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.txn;

import org.jspecify.annotations.NullMarked;
