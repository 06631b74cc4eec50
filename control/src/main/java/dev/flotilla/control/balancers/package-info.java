/**
 * Lease-based membership of the balancers, and leader election for each Redis Sentinel master name.
 * The elected balancer is reported to Sentinel clients as the master.
 *
 * <p>Each balancer has a permanent record in the metadata group, and a second key attached to a
 * lease that the balancer renews. When a master's lease expires, the other balancers compete for
 * its names by compare-and-set. They wait for only half of the lease if the nodes on the master's
 * machine are also unresponsive, which suggests that the whole machine has failed.
 *
 * <p>Unlike a textbook leader election, this election needs no fencing. Every balancer accepts
 * writes, so a client that uses a former master loses nothing.
 */
@NullMarked
package dev.flotilla.control.balancers;

import org.jspecify.annotations.NullMarked;
