/**
 * On-disk format upgrades: opens a node's data directory, whichever release wrote it, and keeps its
 * format in step with the feature level (the cluster-wide version that enables new formats).
 *
 * <p>The oldest format, 1, had only sharded groups, which store keys by slot, and is migrated at
 * startup. That migration bootstraps the groups without slots, namely the metadata group and any
 * other {@code mvcc} (etcd-style) group in the cluster file, on the nodes that the file names. If
 * those are the nodes of the file's first sharded group, as by default, that group's current voters
 * are used instead. All of these initial voters must start once. The cluster then has the newest
 * feature level.
 */
@NullMarked
package dev.flotilla.server.upgrade;

import org.jspecify.annotations.NullMarked;
