/**
 * Linearizable reads from a balancer's cache. The balancer asks a group's voters for their terms
 * itself, and keeps the records that the leader reports unchanged. No clock is trusted, and no
 * write waits for a balancer.
 *
 * <p>A <i>round</i> answers all reads of one group that arrived before it began:
 *
 * <ol>
 *   <li>The leader gets a cursor into its journal of changes, and the keys that the cache lacks.
 *       Enough other voters for a majority are asked for their terms at the same time.
 *   <li>The leader answers once it has applied all that it had committed. The changes drop records
 *       from the cache, or all of the group's if the cursor is unknown. The missing records are as
 *       of the same position, and nothing else fills the cache.
 *   <li>If a majority of the voters that the leader names is in no later term, no other leader had
 *       been elected when the reads arrived. So the cache has every write that was answered by
 *       then.
 * </ol>
 *
 * <p>Rounds that ask a distant node overlap. A read then holds the records of its leader's answer
 * until the voters have answered too. An answer whose cursor is no longer the present one counts
 * only within the same journal, and fills the cache only if no other has gone further.
 *
 * <p>Each group is confirmed at an instant of its own. So a read of several groups uses only
 * records that were cached before it began to wait, which all held at that instant.
 *
 * <p>Whatever is unusual is left to an ordinary read: a locked key, a large value, a slot that
 * moves, a refusal, silence. So is a record whose deadline the leader's time has reached. It cannot
 * count as absent, because no majority has seen that time.
 *
 * <p>A cached record, or the result of an own commit, may also serve a write as a <i>guess</i>,
 * which its commit checks. A guess never answers a read.
 *
 * <p>Each event loop has a {@link dev.flotilla.client.routing.cache.RollCalls} of its own, so
 * nothing here takes a lock.
 *
 * <p>A lock counts as a change, because its transaction takes effect in another group. An election
 * or a move empties a group's part of the cache. The port for stale reads answers at once if a
 * round that began within its bound has confirmed the records; it alone trusts a clock. Roll calls
 * begin at level 6.
 */
@NullMarked
package dev.flotilla.client.routing.cache;

import org.jspecify.annotations.NullMarked;
