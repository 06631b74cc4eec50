/**
 * Live shard migration by iterative pre-copy, with a two-phase commit for the handover. Slots are
 * migrated between groups until the slot table matches the consistent-hash ring. A move (one
 * migration) transfers a set of slots from a source group to a target group, with their values,
 * revisions, expiry times and retry sessions (client sessions for deduplication). The driver (the
 * control loop on the leader of the metadata group, {@code meta}) coordinates all moves. The steps
 * are defined in {@code flotilla/kv/v1/move.proto}, and a move's record in the metadata group is
 * the message {@code Move} of {@code flotilla/control/v1/control.proto}.
 *
 * <h2>Steps</h2>
 *
 * <pre>
 * step      where    effect
 * Survey    source   reads the slots' sizes, which decide how many slots the move includes
 * Begin     meta     records the phase COPYING. The revision of this write is the move's id
 * Export    source   the leader scans the slots, then resends what changed behind its cursor
 * Import    target   stores numbered pages of records under their final keys, invisible to clients
 * Freeze    source   runs once little is left. From its log index F on, requests get SLOT_MOVING
 * Seal      target   imports the last page, with F, a digest of the data and the source's time.
 *                    The target is prepared if its own digest matches
 * Decide    meta     records COMMITTED, together with the next slot table version, or ABORTED
 * Activate  target   after COMMITTED: serves the slots, and tells watchers (source, F) in its
 *                    change events
 * Release   source   after COMMITTED: requests for the slots get WRONG_SHARD
 * Abort     both     after ABORTED: the source serves again, and the target rejects further pages
 * Trim      either   the side that does not own the slots deletes their records, a few per log
 * entry
 * </pre>
 *
 * Clients wait from Freeze to Activate, which takes four commits and one read. Before Trim, the
 * source's slots are surveyed again. If they differ from the sealed digest, they are kept and the
 * move remains unfinished.
 *
 * <h2>Safety</h2>
 *
 * <ul>
 *   <li>At most one group serves a slot. Only the decision in the metadata group ends a frozen or
 *       sealed state; no timeout does. The decision is a compare-and-set on the move's record, so a
 *       move is decided only once.
 *   <li>Ownership is checked when a command is applied and at every read, so every acknowledged
 *       write and its session precede F and are covered by the digest.
 *   <li>Every step is idempotent. A group has at most one outgoing and one incoming move. It stores
 *       the latest id in each direction, even of an aborted move, and ignores older ids. Delayed
 *       messages and a second driver are therefore harmless.
 *   <li>The expiry sweep skips the records of a move until the move has ended. The target seals
 *       only when its clock has reached the source's, so no expired key reappears.
 * </ul>
 *
 * <h2>Failures</h2>
 *
 * Any failure before the decision aborts the move, as does a freeze that lasts too long. A new
 * driver aborts the moves that are copying, and repeats the steps of those that are decided. After
 * the decision, every step is retried until it succeeds. Only the decision in the metadata group
 * can end a freeze, so slots that froze while that group is down would stay unavailable. The driver
 * therefore checks with a read, just before Freeze, that the metadata group is up.
 *
 * <p>If the slots change faster than they are copied, the next attempt includes half as many, and
 * may freeze for longer. A move of a single slot freezes regardless of the remaining backlog.
 *
 * <h2>Pacing</h2>
 *
 * The steps that read, copy and delete records are background work, which the groups' leaders hold
 * back while clients wait. Beside clients, a move also starts after a delay, includes fewer slots
 * and takes shorter steps. Moves copy in parallel but freeze one at a time: a listing of all keys
 * cannot complete while any slot is frozen, so overlapping freezes could starve it.
 *
 * <p>No class in this package owns a thread or a clock. All calls and callbacks must be serialized.
 */
@NullMarked
package dev.flotilla.control.move;

import org.jspecify.annotations.NullMarked;
