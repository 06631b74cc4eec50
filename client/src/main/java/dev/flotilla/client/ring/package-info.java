/**
 * Hash-slot partitioning, as in Redis Cluster: the table that maps each slot to its group. This
 * package depends on the JDK and the slot hash only.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.ring;

import org.jspecify.annotations.NullMarked;
