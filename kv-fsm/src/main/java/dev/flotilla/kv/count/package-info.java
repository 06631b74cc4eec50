/**
 * Counts the keys of the Redis port's databases, so that DBSIZE and INFO need not list them.
 *
 * <p><b>The counters are derived data</b>, like an index: no command's result depends on them, and
 * they are no part of the state hash. A write changes them in memory. They are stored at the end of
 * the header record, which every commit writes anyway, so they are atomic with the keys and travel
 * in snapshots.
 *
 * <p><b>Upgrades.</b> Releases before 0.6 ignore the end of the header, and drop it with their
 * first commit. A replica that finds keys but no counters scans its keys in short steps, after each
 * commit and for each query. Meanwhile it counts only the writes to keys that the scan has passed.
 *
 * <p><b>Moves.</b> The counters cover all stored keys, including those of slots that are being
 * imported or trimmed. A query subtracts these, which it counts with the same kind of scan, once
 * per move. Counters per slot would save that scan, but cost a stored record per write.
 */
@NullMarked
package dev.flotilla.kv.count;

import org.jspecify.annotations.NullMarked;
