/**
 * The control plane and its ports to the rest of the cluster. Nothing that decides has a thread or
 * a clock of its own, so the simulator runs all of it. Internal: may change at any time.
 *
 * <h2>What limits a cluster's size</h2>
 *
 * These figures are for 1,000 nodes and 4,096 groups of three voters. Unless one is marked as
 * measured, it is computed from the formats and intervals.
 *
 * <ul>
 *   <li><b>{@code meta}</b> has about 100 bytes per group and node, so 0.4 MB. After each change
 *       every process parses all of it, in about 20 ms (measured), and every node rewrites its file
 *       {@code LAYOUT}. A change thus costs the cluster 20 s of processor time and 0.4 GB of
 *       writes. A replica's move is three or four changes. At 100 nodes and 400 groups the cost is
 *       a hundredth; beyond a few hundred nodes, processes would have to apply changes instead.
 *   <li><b>Reports.</b> The driver asks every node twice a second, and a report has about 250 bytes
 *       per replica. That makes 2,000 calls and 6 MB a second. Each balancer asks too, once a
 *       second while a dashboard is open.
 *   <li><b>The plan</b> takes about 0.2 s of one core, also after the loss of a zone (measured with
 *       {@code bench/micro/run Planner}). So the driver's one thread is 40 % busy.
 *   <li><b>The ring</b> has a million points, and takes about 2 s to compute (measured). A group
 *       has only four slots, so shares are coarse.
 *   <li><b>Connections.</b> A node has two to each node with which it shares a group, so 48, and to
 *       every node while one of its replicas joins. A voter of {@code meta} has 1,000 or more, and
 *       a port accepts 4,096.
 *   <li><b>Heartbeats</b> stay at about 160 a second per node, however many nodes there are.
 * </ul>
 */
@NullMarked
package dev.flotilla.control;

import org.jspecify.annotations.NullMarked;
