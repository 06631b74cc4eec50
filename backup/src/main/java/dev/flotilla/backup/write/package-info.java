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
 */
@NullMarked
package dev.flotilla.backup.write;

import org.jspecify.annotations.NullMarked;
