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
 *
 * <h2>Symptoms</h2>
 *
 * A node is slow when a measure exceeds three times the median of the other nodes, and this floor:
 *
 * <ul>
 *   <li>{@code no_balancer}: no balancer's heartbeats arrive, while balancers tell other nodes that
 *       they do not reach it. This scores 0.
 *   <li>{@code gc_pauses}: 25 % of the time.
 *   <li>{@code process_pauses}: 30 % of the node's timers fire more than 25 ms late.
 *   <li>{@code packet_loss}: 1 % of the heartbeats are late and were sent again by TCP. Only Linux
 *       tells that, and a proxy that ends TCP hides it. An idle node sends fewer heartbeats, so it
 *       takes longer to find.
 *   <li>{@code slow_fsync}: the 99th percentile, without the three slowest, is 100 ms, or 1 s while
 *       most nodes are paused.
 *   <li>{@code late_heartbeats}: 25 % take 100 ms longer than the link's fastest.
 *   <li>{@code apply_lag}: a voter has 2,000 committed entries left to apply.
 *   <li>{@code busy_loop} lowers the score, but never below 50.
 * </ul>
 *
 * <p>A node is blamed only for what most of its links show, and at least two of them. So one bad
 * follower, or one bad balancer among several, makes no other node sick. The wait until a node is
 * dead begins again when {@code meta} gets a new leader.
 */
@NullMarked
package dev.flotilla.control.health;

import org.jspecify.annotations.NullMarked;
