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
 */
@NullMarked
package dev.flotilla.launcher.migration;

import org.jspecify.annotations.NullMarked;
