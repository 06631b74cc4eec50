/**
 * Offline data migration: converts a node's data directory from format 1 (the format written by
 * commit {@code 1f050935}) when the node starts. Only this package knows that format, and it has
 * separate readers for it.
 *
 * <table>
 *  <caption>How format 1 differs</caption> <tr><td>WAL<td>has three encodings of a membership, and does not distinguish a state machine's internal commands from client commands <tr><td>state<td>has no per-key change count, no ordered key index, and no request fingerprints in client sessions <tr><td>snapshots<td>hold the old state. A snapshot that was received but not yet installed is used; all are then deleted, since a leader creates a new one on demand <tr><td>groups<td>include no {@code mvcc} (etcd-style) groups, so the migration bootstraps those that the cluster file lists
 * </table>
 *
 * <h2>Crash safety</h2>
 *
 * <p>The new WAL and states are staged in the subdirectory {@code migration}, while the old ones
 * stay valid. A state is copied in batches, and the copy resumes after a crash. Raising the format
 * in the {@code IDENTITY} file is the commit point. The staged files then replace the old ones,
 * which is idempotent.
 *
 * <h2>Determinism</h2>
 *
 * <p>Replicas may have stopped at different log positions, so one replica may apply a command under
 * format 1 and another after the migration. Both must end up with the same records, but only the
 * second would store the command's fingerprint (hash) in the client's session. The commands of old
 * entries are therefore wrapped in {@code Format1Commands}, which are applied without storing one.
 */
@NullMarked
package dev.flotilla.server.upgrade.format1;

import org.jspecify.annotations.NullMarked;
