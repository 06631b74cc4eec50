/**
 * Failure detection: a phi accrual detector finds dead nodes, and outlier detection among peers
 * finds gray failures (nodes that run, but slowly). No class in this package owns a thread or a
 * clock.
 *
 * <ol>
 *   <li>Each node sends heartbeats to two others, and each balancer to all nodes ({@code
 *       HeartbeatSender}). A node summarizes the last ten seconds in a report, which is part of its
 *       status ({@code HealthReporter}).
 *   <li>{@link dev.flotilla.control.health.Scores} compares the reports of one poll, and scores
 *       each node from 0 to 100. Scoring is stateless, so balancers, the command line and the
 *       driver (the control loop on the metadata group's leader) all compute the same scores.
 *   <li>The driver polls each node's status twice per second ({@link
 *       dev.flotilla.control.health.HealthMonitor}), and derives the states that depend on history:
 *       suspect, dead and degraded. These states are stored in the metadata group before anything
 *       acts on them, because the unhealthy node may lead that group. Moving its leaderships then
 *       starts a new driver, which lacks the history.
 * </ol>
 *
 * <h2>Symptoms</h2>
 *
 * A node is slow when a metric exceeds both three times the median of the other nodes and the
 * following floor:
 *
 * <ul>
 *   <li>{@code no_balancer}: the node receives no balancer heartbeats, while balancers report to
 *       other nodes that they cannot reach it. This symptom scores 0.
 *   <li>{@code gc_pauses}: garbage collection pauses take 25 % of the time.
 *   <li>{@code process_pauses}: 30 % of the node's timers fire more than 25 ms late.
 *   <li>{@code packet_loss}: 1 % of the heartbeats are late and were retransmitted by TCP. Only
 *       Linux reports retransmissions, and a proxy that terminates TCP hides them. An idle node
 *       sends fewer heartbeats, so detection takes longer.
 *   <li>{@code slow_fsync}: the 99th percentile, excluding the three slowest fsyncs, is 100 ms, or
 *       1 s while most nodes have process pauses.
 *   <li>{@code late_heartbeats}: 25 % of the heartbeats take 100 ms longer than the fastest on
 *       their link.
 *   <li>{@code apply_lag}: a voter has 2,000 committed entries left to apply.
 *   <li>{@code busy_loop}: high utilization of the Raft event loop lowers the score, but never
 *       below 50.
 * </ul>
 *
 * <p>A network symptom is attributed to a node only if most of its links, and at least two, show
 * it. One faulty follower, or one faulty balancer among several, therefore does not make another
 * node look unhealthy. The timeout for declaring a node dead restarts when the metadata group gets
 * a new leader.
 */
@NullMarked
package dev.flotilla.control.health;

import org.jspecify.annotations.NullMarked;
