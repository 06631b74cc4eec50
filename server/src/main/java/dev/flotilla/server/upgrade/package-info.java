/**
 * On-disk format upgrades: opens a node's data directory, whichever release wrote it, and keeps its
 * format in step with the feature level.
 *
 * <p>The oldest format, 1, had only sharded groups, and is migrated at startup. That migration
 * bootstraps the metadata group and any other {@code mvcc} group in the cluster file, on the nodes
 * that the file names. If those are the nodes of the file's first sharded group, as by default,
 * that group's current voters are used instead. All of these initial voters must start once. The
 * cluster then has the newest feature level.
 */
@NullMarked
package dev.flotilla.server.upgrade;

import org.jspecify.annotations.NullMarked;
