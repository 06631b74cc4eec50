/**
 * Incremental, content-addressed backups and their retention. This package takes backups, merges
 * log segments, and prunes a target (backup storage location). Its threads and clock are injected.
 * A lease admits one writer at a time, so pruning never runs concurrently with a backup.
 *
 * <p>The order of writes makes every interruption harmless. A backup writes its objects, then its
 * manifest, then the inventory (the catalog of what must exist). Pruning uses the reverse order:
 * the inventory, the manifests, and then the objects that no manifest references. The next run
 * reuses or prunes any leftovers.
 *
 * <p>{@code RetentionClock} and {@code Expiry} decide which backups expire, {@code RetentionPlan}
 * selects the objects to delete with them, and {@code Deletion} deletes those objects.
 *
 * <p>A backup reuses the files that the target already has, after verifying them. It uploads again
 * the files that are damaged or in a cold storage class such as {@code GLACIER}, the files that the
 * storage engine has compacted, and all files of a group that is read from a different replica than
 * in the previous backup. After a rotation of the encryption key, the whole backup is uploaded.
 *
 * <h2>How pruning handles failures</h2>
 *
 * <ul>
 *   <li>If the backup that would replace an old one is damaged or in cold storage, the old one is
 *       kept, and the exit code is 1.
 *   <li>If the manifest of a kept backup is damaged, no object is deleted.
 *   <li>If the target rejects deletions, pruning deletes what it can, and the exit code is 1.
 *   <li>The objects of an interrupted backup are kept for the next attempt, for at most seven days.
 *   <li>If the inventory is lost, a new one is written, and objects are deleted only in the next
 *       run, unless the target is full. The new inventory is built from a listing of the target,
 *       which may be incomplete. If a backup's manifest is missing from the listings of both runs,
 *       its objects appear unreferenced and are deleted.
 * </ul>
 */
@NullMarked
package dev.flotilla.backup.write;

import org.jspecify.annotations.NullMarked;
