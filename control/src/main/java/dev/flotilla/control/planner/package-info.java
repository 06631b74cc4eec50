/**
 * Rule-based, greedy placement and rebalancing of replicas and leaders. {@link
 * dev.flotilla.control.planner.Planner} is a pure function of the cluster state, the nodes' status
 * reports, their health and the time. Because it is stateless, every balancer computes the same
 * plan as the metadata group's leader, which executes the plan.
 *
 * <p>The rules run in the order of {@link dev.flotilla.control.planner.PlacementRule}. Each rule
 * adds its steps to a shared {@code Draft}, a model of the cluster in which running and previously
 * planned steps count as done. {@code SafetyLimits} decides whether a step must wait. A waiting
 * step also counts as done, so that a later rule does not choose a worse step that would have to be
 * undone.
 *
 * <p>In an otherwise unchanging cluster the plan converges to empty, because every step lowers one
 * of the following quantities without raising an earlier one: the replicas on dead and draining
 * nodes; the voters that share a zone or a machine; the sum of the squared replica counts of the
 * nodes; the preference ranks of the leaders' sites (data centres); the sum of the squared leader
 * counts of the nodes.
 */
@NullMarked
package dev.flotilla.control.planner;

import org.jspecify.annotations.NullMarked;
