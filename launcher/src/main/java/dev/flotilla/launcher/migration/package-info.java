/**
 * {@code flotilla import --etcd}: copies the keys of an etcd, and follows its changes.
 *
 * <p>{@link dev.flotilla.launcher.migration.EtcdCopy} reads both stores in key order and writes
 * what the source has changed. {@link dev.flotilla.launcher.migration.EtcdFollower} copies the
 * events of a watch, and falls back on that comparison when the source has lost them.
 */
@NullMarked
package dev.flotilla.launcher.migration;

import org.jspecify.annotations.NullMarked;
