/**
 * A live migration from or to Redis: a snapshot copy, change data capture, and a verification.
 *
 * <ol>
 *   <li>{@link dev.flotilla.transfer.live.KeyspacePass} copies all keys. Meanwhile a {@link
 *       dev.flotilla.transfer.live.ChangeFeed} names those that change, and {@link
 *       dev.flotilla.transfer.live.ChangeReplicator} reads and copies them again. Redis has no
 *       revisions, so states are copied, not operations.
 *   <li>A second pass compares both sides while the application still writes. From then on, every
 *       key is equal, or is named by a feed, or is a stream with consumer groups, whose commands
 *       such as XACK send no notification. A second feed names the keys that others change in the
 *       target.
 *   <li>After the writers have stopped, only those keys are copied and compared.
 * </ol>
 *
 * <p>Whatever could break that invariant repeats the second pass: a lost subscription, too many
 * changes, or a command such as FLUSHDB that shows only in the server's statistics. If a server
 * cannot prove that it reports everything, all keys are compared after the stop, up to three times,
 * until the source has been idle throughout. A comparison counts only if {@link
 * dev.flotilla.transfer.live.RedisSource} has no doubt that the source was seen whole and is
 * current.
 *
 * <ul>
 *   <li>A broken connection, or a source that is loading, is retried for five minutes.
 *   <li>With {@code --prefix} or {@code /N}, other keys may be written, search indexes only cause a
 *       warning, and no functions are copied.
 *   <li>A replica must have its master, for whose next message the comparison waits up to a minute.
 *       Keys that a source lacks after a restart stay, even with {@code --prune}.
 *   <li>{@link dev.flotilla.transfer.live.FailoverMonitor} follows the master that Sentinels or a
 *       Redis Cluster name. A failover counts as a lost subscription, and a promoted replica as the
 *       same source. Any other change of the server counts as a restart.
 *   <li>Expiry times stay the same if the source is Redis 7.0 or later and both clocks agree.
 *       Otherwise the time to live is copied. The idle times of consumers start anew.
 * </ul>
 */
@NullMarked
package dev.flotilla.transfer.live;

import org.jspecify.annotations.NullMarked;
