/**
 * Two-phase locking with write intents, followed by a two-phase commit: a group's part in
 * transactions that are too large for one log entry. They exist from level 7 on.
 *
 * <p>An <i>intent</i> is the stored lock on one key, later with the key's write. The intents of an
 * attempt in one slot have a <i>header</i>, whose number is a new revision of that slot. Only
 * headers stay in memory. The header in the anchor's slot is the <i>primary lock</i>, and has a
 * lease.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Begin</b> stores the primary lock, before any other. <b>Renew</b> extends its lease.
 *   <li><b>Lock</b> stores an intent before a key is read. Writers now wait, readers pass, and the
 *       key does not expire. An intent queues behind an ordinary transaction's lock, so it cannot
 *       starve. Two large attempts avoid deadlock by wait-die.
 *   <li><b>Stage</b> stores a collection's new pages, under an id that the intent owns.
 *   <li><b>Prepare</b> adds the key's write to its intent, with a new revision. Now readers wait.
 *   <li><b>Commit</b> follows when all these steps are acknowledged. It needs the primary lock,
 *       undecided and with the number that Begin returned. It marks that header as committed, and
 *       stores the same decision as an ordinary transaction: the number of each header.
 *   <li><b>Resolve</b> stores the outcome in a header, and is repeated until no intent is left. A
 *       new collection adopts its staged pages. An edited one has them copied over its old pages,
 *       and gets its new root last. <b>Forget</b> follows when all headers are gone.
 *   <li><b>Abort</b> comes from the resolver. It returns the decision, or is refused during the
 *       lease, or else marks the primary lock as aborted. No primary lock means abort.
 * </ol>
 *
 * <h2>Why it is safe</h2>
 *
 * <ul>
 *   <li>All that was read stays locked until one log entry decides. An attempt without writes ends
 *       with a Renew, which proves that it still had its locks. A wrong clock costs only a retry.
 *   <li>Steps need no sequence numbers. An attempt stages each page and prepares each key once,
 *       with the final content, so a duplicate changes nothing.
 *   <li>A header with an outcome keeps it, and refuses all steps but Resolve. After the header is
 *       gone, a late step creates one with a new number, which no decision lists.
 *   <li>The group gives each intent a new id for its pages, so a late Stage cannot change those
 *       that a collection has adopted.
 *   <li>A session answers a repeated Commit, also after Forget. The coordinator never rolls back
 *       while a Commit is in doubt, and the resolver only in the slots that it listed before its
 *       Abort.
 *   <li>A large attempt ignores the anchor's fence, which younger transactions raise. It has the
 *       lowest ballot, so an ordinary transaction that meets it gives up its own locks.
 *   <li>Headers, intents and staged pages are records of their slot, and move with it. A restore
 *       resolves them by the decisions of its cut, which also removes every primary lock.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.intent;

import org.jspecify.annotations.NullMarked;
