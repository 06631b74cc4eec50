/**
 * Linearizable reads from a balancer's cache, by Raft's ReadIndex protocol combined with cache
 * invalidation. Unlike in ReadIndex, the balancer performs the quorum check itself: in a <i>roll
 * call</i>, it queries a group's voters for their terms, and keeps the records that the leader
 * reports unchanged. No clock is trusted, and no write waits for a balancer.
 *
 * <p>One <i>round</i> of a roll call serves all reads of one group that arrived before it began:
 *
 * <ol>
 *   <li>The balancer sends the leader a cursor into the leader's invalidation log (its list of
 *       recently changed keys, "journal" on the wire), and the keys that the cache lacks.
 *       Concurrently, it queries enough other voters for a majority.
 *   <li>The leader responds once it has applied all that it had committed. The cache drops the
 *       changed records, or all of the group's records if the cursor is unknown. The response also
 *       brings the missing records, as of the same log position. Only records that were fetched in
 *       this way can later serve reads.
 *   <li>If a majority of the voters that the leader names is in no later term, no other leader had
 *       been elected when the reads arrived. So the cache reflects every write acknowledged by
 *       then.
 * </ol>
 *
 * <p>If a round involves a node in another data centre, the next round may start before it ends. A
 * read then keeps the records of its leader's response until the voters have responded too. If
 * another round has moved the balancer's cursor in the meantime, a response counts only if both
 * cursors point into the same invalidation log, and fills the cache only if no other response has
 * advanced further in that log.
 *
 * <p>Each group is confirmed at a different instant. To see a single instant, a read of several
 * groups uses only records that were cached before it began to wait. If the rounds then report them
 * unchanged, all were current when the wait began.
 *
 * <p>Unusual cases fall back to an ordinary read at the leader: a locked key, a large value, a
 * migrating slot, a rejection or a timeout. So does a record that has expired by the leader's
 * clock. Such a record cannot be reported as absent: no majority has seen that time, so a new
 * leader with a slower clock could make the key reappear.
 *
 * <p>A cached record, or the result of this balancer's own commit, may also serve a write as a
 * <i>speculative read</i>, which the write's commit validates. A speculative record never serves a
 * client's read.
 *
 * <p>Each event loop has a separate {@link dev.flotilla.client.routing.cache.RollCalls}, so nothing
 * here takes a lock.
 *
 * <p>A transaction's lock on a key counts as a change, because the transaction may commit in
 * another group before the key's group learns of it. An election or a slot migration drops all of a
 * group's records. A separate port serves clients that accept slightly stale data. That port
 * responds immediately if a round that began within the staleness bound has confirmed the records;
 * only these reads trust a clock. Roll calls need a feature level of at least 6.
 */
@NullMarked
package dev.flotilla.client.routing.cache;

import org.jspecify.annotations.NullMarked;
