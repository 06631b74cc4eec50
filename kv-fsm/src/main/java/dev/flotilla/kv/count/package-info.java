/**
 * Incrementally maintained key counts for the Redis databases, so that DBSIZE and INFO need not
 * list keys.
 *
 * <p><b>The counters are derived data</b>, like an index: no command's result depends on them, and
 * they are not part of the state hash by which replicas are compared. A write updates them in
 * memory. They are stored at the end of the state machine's header record, which holds the applied
 * log position. Every commit (atomic write of applied entries to storage) rewrites that record
 * anyway, so the counters are atomic with the keys and are included in snapshots.
 *
 * <p><b>Upgrades.</b> Releases before 0.6 ignore the end of the header, and drop it with their
 * first commit. A replica that finds keys but no counters rebuilds the counters like an online
 * index build. It scans its keys in short steps, after each commit and on each query, and meanwhile
 * counts only writes to keys that the scan has passed.
 *
 * <p><b>Slot migration.</b> The counters cover all stored keys, including those of slots that a
 * migration is importing or deleting. A query subtracts these keys, which it counts with the same
 * kind of scan, once per migration. Per-slot counters would save that scan, but would cost an
 * additional stored record per write.
 *
 * <p><b>Flushes.</b> The counters ignore flushed records, so a flush sets them to zero. A migration
 * copies and deletes tombstones separately from the records that they hide, so the counters are
 * rebuilt if it meets one.
 */
@NullMarked
package dev.flotilla.kv.count;

import org.jspecify.annotations.NullMarked;
