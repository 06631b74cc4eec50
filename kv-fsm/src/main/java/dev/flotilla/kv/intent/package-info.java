/**
 * Two-phase locking with write intents, followed by a two-phase commit. This package is a group's
 * side of <i>large transactions</i>, which do not fit into one log entry; {@code
 * dev.flotilla.kv.txn} handles ordinary ones.
 *
 * <p>An <i>intent</i> is a stored lock on one key, to which the key's write is added later. The
 * intents of one transaction attempt in one slot share a <i>header</i>, whose <i>lock number</i> is
 * a new revision of that slot. Only headers are kept in memory. The header in the primary slot,
 * which stores the commit decision, is the <i>primary lock</i> and has a lease. The <i>resolver</i>
 * is the nodes' background task that finishes transactions whose coordinator has failed.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Begin</b> stores the primary lock, before any other lock. <b>Renew</b> extends its
 *       lease.
 *   <li><b>Lock</b> stores an intent before a key is read. The intent blocks writers but not
 *       readers, and keeps the key from expiring. An intent queues behind an ordinary transaction's
 *       lock, so it cannot starve. Large transactions avoid deadlock with each other by wait-die.
 *   <li><b>Stage</b> stores the new B+tree pages of a Redis collection, under an id that the intent
 *       owns.
 *   <li><b>Prepare</b> adds the key's write to its intent, with a new revision. From then on the
 *       intent also blocks readers.
 *   <li><b>Commit</b> follows once all these steps are acknowledged. It requires the primary lock
 *       to be undecided and to have the number that Begin returned. It marks that header as
 *       committed, and stores the same decision record as an ordinary transaction, which lists the
 *       lock number of each header.
 *   <li><b>Resolve</b> stores the outcome in a header, and is repeated until no intent is left. A
 *       new collection adopts its staged pages. For a modified collection, they are copied over the
 *       old pages, and the new root is written last. <b>Forget</b> deletes the decision once all
 *       headers are gone.
 *   <li><b>Abort</b> is sent by the resolver. It returns the decision if there is one, is rejected
 *       while the lease is valid, and otherwise marks the primary lock as aborted. A missing
 *       primary lock means that the attempt is aborted.
 * </ol>
 *
 * <h2>Why it is safe</h2>
 *
 * <ul>
 *   <li>The whole read set stays locked until a single log entry decides the outcome. A read-only
 *       attempt ends with a Renew, which proves that it still held its locks. A wrong clock costs
 *       only a retry.
 *   <li>Steps are idempotent, and need no sequence numbers: an attempt stages each page and
 *       prepares each key once, with the final content.
 *   <li>A decided header keeps its outcome, and rejects all steps except Resolve. After the header
 *       is deleted, a delayed step creates one with a new lock number, which no decision lists.
 *   <li>The group gives each intent a new id for its pages, so a delayed Stage cannot change pages
 *       that a collection has adopted.
 *   <li>The client's session deduplicates a repeated Commit, even after Forget. The coordinator
 *       never rolls back while a Commit is in doubt, and the resolver rolls back only the slots
 *       that it listed before its Abort.
 *   <li>Each attempt has a ballot, a number that is lower for older transactions. In a conflict,
 *       the younger transaction releases its locks. A large attempt has the lowest ballot, so
 *       ordinary transactions always yield to it. An ordinary attempt commits only if its ballot is
 *       above its primary slot's fence (the highest aborted ballot). A large attempt ignores the
 *       fence, because the abort of any younger transaction there would otherwise prevent its
 *       commit.
 *   <li>Headers, intents and staged pages are records of their slot, and migrate with it. A restore
 *       resolves them by the decisions in the backup, and also removes every primary lock.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv.intent;

import org.jspecify.annotations.NullMarked;
