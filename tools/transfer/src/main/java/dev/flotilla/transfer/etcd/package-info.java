/**
 * Live migration from etcd: a snapshot copy followed by change data capture, similar to {@code
 * etcdctl make-mirror}. {@link dev.flotilla.transfer.etcd.EtcdCopy} reads both stores in key order
 * and writes what has changed in the source. {@link dev.flotilla.transfer.etcd.EtcdFollower}
 * applies the events of a watch, and falls back to that comparison when the source has compacted
 * them.
 */
@NullMarked
package dev.flotilla.transfer.etcd;

import org.jspecify.annotations.NullMarked;
