/**
 * The control plane, a reconciliation loop, and its interfaces to the rest of the cluster. The
 * driver (the control loop on the metadata group's leader) collects the nodes' reports and carries
 * out the placement plan. No decision logic owns a thread or a clock, so the deterministic
 * simulator runs all of it. Internal: may change at any time.
 *
 * <h2>What limits a cluster's size</h2>
 *
 * These figures are for 1,000 nodes and 4,096 groups of three voters. Unless one is marked as
 * measured, it is computed from the formats and intervals.
 *
 * <ul>
 *   <li><b>The metadata group</b> has about 100 bytes per group and node, so 0.4 MB. After each
 *       change every process parses all of it, in about 20 ms (measured), and every node rewrites
 *       its local copy, the file {@code LAYOUT}. A change thus costs the cluster 20 s of CPU time
 *       and 0.4 GB of writes. Relocating a replica takes three or four changes. At 100 nodes and
 *       400 groups the cost is a hundredth; beyond a few hundred nodes, processes would have to
 *       apply changes incrementally.
 *   <li><b>Reports.</b> The driver polls every node twice per second, and a report has about 250
 *       bytes per replica. That makes 2,000 calls and 6 MB per second. Each balancer polls too,
 *       once per second while a dashboard is open.
 *   <li><b>Computing the placement plan</b> takes about 0.2 s of one core, even after the loss of a
 *       zone (measured with {@code bench/micro/run Planner}). So the driver's one thread is 40 %
 *       busy.
 *   <li><b>The consistent-hash ring</b> that assigns slots has a million points, and takes about 2
 *       s to compute (measured). A group has only four slots, so slots can be balanced only
 *       coarsely.
 *   <li><b>Connections.</b> A node has two to each node with which it shares a group, 48 in total,
 *       and connects to every node while one of its replicas joins. A voter of the metadata group
 *       has 1,000 or more, and a port accepts 4,096.
 *   <li><b>Heartbeats</b> stay at about 160 per second per node, however many nodes there are.
 * </ul>
 */
@NullMarked
package dev.flotilla.control;

import org.jspecify.annotations.NullMarked;
