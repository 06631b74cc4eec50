/**
 * Finds the nodes that are dead or sick. Nothing here has a thread or a clock.
 *
 * <ol>
 *   <li>Each node sends heartbeats to two others, and each balancer to all nodes ({@code
 *       HeartbeatSender}). A node sums up the last ten seconds in a report, which is part of its
 *       status ({@code HealthReporter}).
 *   <li>{@link dev.flotilla.control.health.Scores} compares the reports of one moment. It keeps
 *       nothing, so the driver, a balancer and the command line all compute the same scores.
 *   <li>The driver asks each node for its status twice a second ({@link
 *       dev.flotilla.control.health.HealthMonitor}), and decides what needs time: suspect, dead and
 *       degraded. It stores that in {@code meta} before anyone acts on it, because the first thing
 *       that a sick node loses may be the driver itself.
 * </ol>
 */
@NullMarked
package dev.flotilla.control.health;

import org.jspecify.annotations.NullMarked;
