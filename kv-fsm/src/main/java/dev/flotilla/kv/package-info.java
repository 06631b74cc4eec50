/**
 * The replicated state machine of a group that stores the keys of some slots, with revisions,
 * client sessions for deduplication, and expiry. The state is a deterministic function of the Raft
 * log: this package uses no randomness, threads or files, and no clock other than the entries'
 * timestamps.
 *
 * <p>This package validates commands, applies each exactly once, stores their writes and serves
 * queries. Among its subpackages, {@link dev.flotilla.kv.operation} defines each write, {@link
 * dev.flotilla.kv.record} the storage format, {@link dev.flotilla.kv.txn} the steps of two-phase
 * commit, and {@link dev.flotilla.kv.move} slot migration.
 *
 * <p>A replica halts on an unknown internal command (one proposed by a node). An unknown command
 * from a client is rejected instead, so a client cannot halt a replica. But replicas would diverge
 * if an older release rejected a command that a newer one applied. Clients therefore send a new
 * command, such as {@code Batch}, only from the feature level that introduced it.
 *
 * <p>Old logs must replay to the same state, so these earlier rules stay. The entry or the
 * replicated state selects each of them, never the cluster's level.
 *
 * <ul>
 *   <li>A group starts in {@code SweepMode.IN_EVERY_ENTRY}, until a tick advances the mode.
 *   <li>A transaction step without the flag {@code large} has {@code TxnLimits.LEGACY_MAX_BYTES}.
 *   <li>A quota rule without exact sizes counts by {@code QUOTA_MEASURE_LEGACY}.
 *   <li>In {@code dev.flotilla.mvcc}, a command below level 3 defers no delete, records no lease
 *       owner and cannot raise the revision. One below level 9 returns any amount of previous
 *       values. Cleanup is not paced until a tick of level 8.
 * </ul>
 */
@NullMarked
package dev.flotilla.kv;

import org.jspecify.annotations.NullMarked;
