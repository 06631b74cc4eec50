/**
 * Changes a target: takes backups, merges segments and prunes. It has no thread or clock of its
 * own. One lease admits one writer, so pruning never runs beside a backup.
 *
 * <p>The order of writes makes every interruption harmless. A backup writes its objects, then its
 * manifest, then the inventory. Pruning goes the other way: the inventory, manifests, and then the
 * objects that no manifest names. What is left over is reused or pruned by the next run.
 *
 * <p>{@code RetentionClock} and {@code Expiry} decide which backups go, {@code RetentionPlan} which
 * objects go with them, and {@code Deletion} carries that out.
 *
 * <p>A backup shares the files that the target has already, after reading them back. It sends again
 * those that are damaged or in an archive class such as {@code GLACIER}, those that the storage
 * engine has merged, and a whole group that comes from another replica. After a rotation of the key
 * it is sent in full.
 *
 * <h2>What pruning does with trouble</h2>
 *
 * <ul>
 *   <li>If the later backup is damaged or in an archive class, the old one stays, and the exit code
 *       is 1.
 *   <li>If the manifest of a kept backup is damaged, no object is deleted.
 *   <li>If the target refuses to delete, pruning deletes what it may, and the exit code is 1.
 *   <li>The objects of an interrupted backup stay for the next attempt, for seven days at most.
 *   <li>If the inventory is lost, a new one is written, and objects are deleted only in the next
 *       round, unless the target is full. A backup that the target's listing omits in both rounds
 *       loses its objects.
 * </ul>
 */
@NullMarked
package dev.flotilla.backup.write;

import org.jspecify.annotations.NullMarked;
