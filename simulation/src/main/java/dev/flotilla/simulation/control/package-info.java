/** The real control plane on simulated nodes, and the operator who changes the cluster. */
@NullMarked
package dev.flotilla.simulation.control;

import org.jspecify.annotations.NullMarked;
