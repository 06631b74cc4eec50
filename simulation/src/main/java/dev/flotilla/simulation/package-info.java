/**
 * Deterministic simulation: whole clusters of real nodes, balancers and clients with simulated
 * time, disks, network and randomness, in one thread. The same seed gives the same run, byte for
 * byte.
 *
 * <p>{@link dev.flotilla.simulation.Simulation} executes one run of a {@code Scenario}, which
 * contains everything that is drawn from the seed before the run. The package {@code world}
 * simulates the environment, {@code faults} injects faults, {@code workload} simulates clients, and
 * {@code check} checks invariants after every event. The packages {@code control} and {@code
 * backup} run the control plane and the backup service.
 */
@NullMarked
package dev.flotilla.simulation;

import org.jspecify.annotations.NullMarked;
