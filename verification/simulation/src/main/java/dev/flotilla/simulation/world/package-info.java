/** Discrete-event simulation of a cluster's environment: time, hosts, disks and network. */
@NullMarked
package dev.flotilla.simulation.world;

import org.jspecify.annotations.NullMarked;
