/**
 * Decides where replicas and leaders go. {@link dev.flotilla.control.planner.Planner} is a pure
 * function of the state in {@code meta}, the nodes' reports, their health and the time. It
 * remembers nothing, so the driver and every balancer arrive at the same plan.
 *
 * <p>The rules run in the order of {@link dev.flotilla.control.planner.PlacementRule}. Each offers
 * its steps to one {@code Draft} of the cluster, in which running and earlier steps count as done.
 * {@code Brakes} says why a step must wait. A waiting step counts as done too, so that no later
 * rule settles for a worse step, which would have to be undone.
 *
 * <p>The plan of an unchanging cluster becomes empty, because every step lowers the first of these
 * and raises no earlier one: the replicas on dead and leaving nodes; the voters that share a zone
 * or a machine; the sum of the squares of the nodes' replicas; the ranks of the leaders' sites; the
 * sum of the squares of the nodes' leaderships.
 */
@NullMarked
package dev.flotilla.control.planner;

import org.jspecify.annotations.NullMarked;
