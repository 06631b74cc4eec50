/**
 * What the leader of {@code meta} decides for backups: cuts, and who may write to a target.
 *
 * <p>Each step of a transaction waits for the answers to those before it. So a cut that has the
 * commit has all its locks too, and a restore can complete it.
 *
 * <p>If the coordinator fails during a cut, writes wait for 20 ms, or for up to a second on a
 * network where shorter cuts have failed.
 *
 * <h2>When a target is late</h2>
 *
 * <ul>
 *   <li>If {@code backup run} was the last to write a backup to it: after one minute, also when the
 *       service has stopped.
 *   <li>If its backups span an hour or more: after twice the time between the last two, and at
 *       least two days. This needs level 5.
 *   <li>If it has the cluster's newest backup, and no target has a service: after two days. If that
 *       was its only backup, the warning ends after two weeks.
 *   <li>Any other target is never late. The cluster watches up to 64.
 * </ul>
 */
@NullMarked
package dev.flotilla.control.backup;

import org.jspecify.annotations.NullMarked;
