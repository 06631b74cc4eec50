/**
 * {@code flotilla import --etcd} and {@code --redis}: copy the keys of a live server, and follow
 * its changes. {@code flotilla export --redis} is the same copy as from a Redis, with this
 * cluster's port as the source, and with a watch in place of notifications.
 *
 * <p>{@link dev.flotilla.launcher.migration.EtcdCopy} reads both stores in key order and writes
 * what the source has changed. {@link dev.flotilla.launcher.migration.EtcdFollower} copies the
 * events of a watch, and falls back on that comparison when the source has lost them.
 *
 * <p>Redis has no revisions, so {@link dev.flotilla.launcher.migration.RedisCopy} writes a key
 * whole whenever {@link dev.flotilla.launcher.migration.RedisChanges} names it. Notifications only
 * shorten the end: a comparison of all keys decides whether the copy is right. It counts only if
 * {@link dev.flotilla.launcher.migration.RedisSource} has no doubt that the source was seen whole
 * and is current, and if the source has rested meanwhile.
 *
 * <h2>Copies of Redis</h2>
 *
 * <ul>
 *   <li>A broken connection, or a source that is loading, is tried again for five minutes. All keys
 *       are then compared if changes were missed.
 *   <li>If the source is written during the comparison, it is compared up to three times. With
 *       {@code --prefix} or {@code /N}, other keys may be written, search indexes only cause a
 *       warning, and no functions are copied.
 *   <li>A replica must have its master, for whose next message the comparison waits up to a minute.
 *       Keys that a source lacks after a restart or a failover stay, even with {@code --prune}.
 *   <li>Expiry times stay the same if the source is Redis 7.0 or later and both clocks agree.
 *       Otherwise the time to live is copied. The idle times of consumers start anew.
 *   <li>An export refuses a replica, a Sentinel and a port of Flotilla as its target.
 * </ul>
 */
@NullMarked
package dev.flotilla.launcher.migration;

import org.jspecify.annotations.NullMarked;
