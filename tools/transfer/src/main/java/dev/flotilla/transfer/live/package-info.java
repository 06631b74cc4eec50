/**
 * Live migration from or to Redis: a snapshot copy, change data capture, and verification. Unlike
 * log-based replication, it copies the current state of changed keys rather than operations,
 * because Redis has no revisions.
 *
 * <ol>
 *   <li>{@link dev.flotilla.transfer.live.KeyspacePass} copies all keys. Meanwhile a {@link
 *       dev.flotilla.transfer.live.ChangeFeed} reports the keys that change, and {@link
 *       dev.flotilla.transfer.live.ChangeReplicator} copies them again.
 *   <li>A second pass compares both sides while the application is still writing. A second feed
 *       reports the keys that other clients change in the target. From then on, every key is equal
 *       on both sides, is reported by a feed, or is a stream with consumer groups, whose commands
 *       such as XACK send no notification.
 *   <li>At cutover, after the writers have stopped, only the reported keys and those streams are
 *       copied and compared.
 * </ol>
 *
 * <p>The second pass is repeated after anything that could break that invariant: a lost
 * subscription, more changed keys than fit in memory, or a command such as FLUSHDB that shows only
 * in the server's statistics. If a server cannot be shown to report every change, all keys are
 * compared at cutover, up to three times, until the source has been idle throughout a comparison. A
 * comparison is valid only if {@link dev.flotilla.transfer.live.RedisSource} finds no sign that the
 * scan was incomplete or stale.
 *
 * <ul>
 *   <li>A broken connection, or a source that is loading, is retried for five minutes.
 *   <li>With {@code --prefix}, or a database number in the URL, clients may keep writing other
 *       keys, search indexes only cause a warning, and no functions are copied.
 *   <li>A source that is a replica must be connected to its master; to confirm that, the comparison
 *       waits up to a minute for the master's next message. Keys that a source lacks after a
 *       restart or failover are kept in the target, even with {@code --prune}, which otherwise
 *       deletes the keys that only the target has.
 *   <li>{@link dev.flotilla.transfer.live.FailoverMonitor} follows the master that Sentinels or a
 *       Redis Cluster report. A failover counts as a lost subscription and as a restart.
 *   <li>A server that lacks a command lacks its feature. Any other refusal, or a missing field,
 *       leaves the answer unknown: another command is asked, or the result is not equal.
 *   <li>Absolute expiry times are preserved if the source is Redis 7.0 or later and both clocks
 *       agree. Otherwise the TTL is copied. The idle times of stream consumers are reset.
 * </ul>
 */
@NullMarked
package dev.flotilla.transfer.live;

import org.jspecify.annotations.NullMarked;
