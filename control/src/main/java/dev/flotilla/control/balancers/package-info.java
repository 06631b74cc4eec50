/**
 * Lease-based membership of the balancers, and the election of a master for each Sentinel name.
 *
 * <p>A balancer has a permanent record in {@code meta}, and a second key under a lease that it
 * renews. When the lease of a master expires, the others compete for its names by compare-and-set.
 * They wait for only half of the lease if the nodes on the master's host are silent too.
 *
 * <p>Unlike a textbook leader election, this one needs no fencing. Every balancer takes writes, so
 * a client that uses a former master loses nothing.
 */
@NullMarked
package dev.flotilla.control.balancers;

import org.jspecify.annotations.NullMarked;
