/**
 * Simulation of the control plane. Runs the production control-plane code on simulated nodes,
 * together with a simulated operator who reconfigures the cluster.
 */
@NullMarked
package dev.flotilla.simulation.control;

import org.jspecify.annotations.NullMarked;
