/**
 * Migrates a node's folder from format 1, the data of commit {@code 1f050935}, when the node
 * starts. Only this package knows that format, and it reads it with code of its own.
 *
 * <table>
 *   <caption>What differs</caption>
 *   <tr><td>log<td>has three encodings of a membership, and does not tell a group's own commands from its clients'
 *   <tr><td>state<td>has no count of changes, no index of keys in order, no fingerprints in sessions
 *   <tr><td>snapshots<td>hold the old state. One that is not installed yet is used; all are then dropped, since a leader makes a new one on demand
 *   <tr><td>groups<td>there is none of the kind {@code mvcc}, so the migration founds those of the cluster file
 * </table>
 *
 * <h2>Crashes</h2>
 *
 * <p>The new log and states are built in the subfolder {@code migration}, while the old ones stay
 * valid. A state is copied in steps, and the copy resumes after a crash. Raising the format in
 * {@code IDENTITY} is the one step that decides. After it the new files replace the old ones, which
 * can be repeated.
 *
 * <h2>Equal replicas</h2>
 *
 * <p>Replicas have stopped at different positions. A command that one has applied under format 1,
 * another applies after the migration, and both must end with the same records. So the commands of
 * old entries are wrapped in {@code Format1Commands}, which store no fingerprint either.
 */
@NullMarked
package dev.flotilla.server.upgrade.format1;

import org.jspecify.annotations.NullMarked;
