/**
 * Moves slots between groups until the table equals the ring. A move takes a set of slots from a
 * source to a target, with their values, revisions, expiry times and sessions. Its steps are
 * defined in {@code flotilla/kv/v1/move.proto}, and its record in {@code meta} is {@code Move} of
 * {@code flotilla/control/v1/control.proto}.
 *
 * <h2>Steps</h2>
 *
 * <pre>
 * step      where    effect
 * Survey    source   none; the slots' sizes decide how many of them the move takes
 * Begin     meta     COPYING. The revision of this write is the move's id
 * Export    source   the leader scans the slots, then sends again what changed behind its cursor
 * Import    target   stores numbered pages under their final keys; clients cannot see them
 * Freeze    source   once little is left. From this log index F on, the slots answer SLOT_MOVING
 * Seal      target   the last page, with F, the digest and the source's time. Ready if the digest is equal
 * Decide    meta     COMMITTED, together with the new table and epoch, or ABORTED
 * Activate  target   after COMMITTED: it serves the slots, and its events get the marker (source, F)
 * Release   source   after COMMITTED: the slots answer WRONG_SHARD
 * Abort     both     after ABORTED: the source serves again, and the target refuses further pages
 * Trim      either   the side that does not serve the slots deletes their records, a few per entry
 * </pre>
 *
 * Clients wait from Freeze to Activate: four commits and one read. Before Trim, the source's slots
 * are surveyed again. If they differ from the sealed digest, they are kept and the move stays open.
 *
 * <h2>Why it is safe</h2>
 *
 * <ul>
 *   <li>At most one group serves a slot. Only the decision in {@code meta} ends a frozen or a
 *       sealed state; no timeout does. The decision compares the move's record, so there is only
 *       one.
 *   <li>Ownership is checked when a command is applied and at every read, so every acknowledged
 *       write and its session come before F and are inside the digest.
 *   <li>Every step can be repeated. A group has one outgoing and one incoming move at most,
 *       remembers the last id of each, aborted ones too, and ignores older ones. So late messages
 *       and a second driver do no harm.
 *   <li>The expiry sweep leaves the records of a move alone, and takes them up afterwards. The
 *       target seals only when its time has reached the source's, so no expired key returns.
 * </ul>
 *
 * <h2>Failures</h2>
 *
 * Any trouble before the decision aborts the move, and so does a freeze that lasts too long. A new
 * driver aborts the moves that are copying, and repeats the steps of those that are decided. After
 * the decision every step is repeated until it succeeds. While {@code meta} is down, frozen slots
 * stay frozen, so the driver reads {@code meta} just before Freeze.
 *
 * <p>If the slots change faster than they are copied, the next attempt takes half of them, has no
 * rests and may freeze for longer. A single slot is frozen whatever is left.
 *
 * <h2>Clients first</h2>
 *
 * While a group serves clients, its moves wait before they begin, take fewer slots, send smaller
 * pages and rest after each step, for longer the more it has cost ({@code Throttle}). Moves copy in
 * parallel but freeze in turns, because a list needs a moment in which no group is frozen.
 *
 * <p>Nothing here has a thread or a clock. All calls and callbacks must come one at a time.
 */
@NullMarked
package dev.flotilla.control.move;

import org.jspecify.annotations.NullMarked;
