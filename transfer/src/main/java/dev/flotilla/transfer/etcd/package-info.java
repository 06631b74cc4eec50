/**
 * A live copy of an etcd. {@link dev.flotilla.transfer.etcd.EtcdCopy} reads both stores in key
 * order and writes what the source has changed. {@link dev.flotilla.transfer.etcd.EtcdFollower}
 * copies the events of a watch, and falls back on that comparison when the source has compacted
 * them.
 */
@NullMarked
package dev.flotilla.transfer.etcd;

import org.jspecify.annotations.NullMarked;
