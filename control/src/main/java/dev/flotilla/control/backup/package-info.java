/**
 * Coordinated checkpointing and writer leases for backups. The metadata group's leader takes
 * consistent cuts (one log position per group) by briefly blocking writes, and decides who may
 * write to each target (backup storage location).
 *
 * <p>A two-phase commit records its commit only after all groups have confirmed its locks. A cut
 * that contains a transaction's commit therefore also contains all its locks, so a restore can
 * complete the transaction.
 *
 * <p>If the metadata group's leader fails during a cut, writes stay blocked until a timeout
 * expires. The timeout is 20 ms, or up to a second on a network where cuts with shorter timeouts
 * have failed.
 *
 * <h2>When a target is reported as late</h2>
 *
 * <ul>
 *   <li>A target whose last backup was written by the backup service ({@code backup run}) is late
 *       after one minute, even if the service has stopped.
 *   <li>A target whose backups span an hour or more is late after twice the interval between the
 *       last two, but not before two days. This rule needs the history of backup times, which is
 *       recorded from feature level 5 on.
 *   <li>If no target has a backup service, the target with the cluster's newest backup is late
 *       after two days. If that backup is the target's only one, the warning ends after two weeks.
 *   <li>No other target is ever late. The cluster monitors up to 64 targets.
 * </ul>
 */
@NullMarked
package dev.flotilla.control.backup;

import org.jspecify.annotations.NullMarked;
