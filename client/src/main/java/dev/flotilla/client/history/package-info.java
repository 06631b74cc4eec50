/**
 * Change feeds by long polling: reads the groups' change histories, for watches and for local
 * copies of the metadata group (the Raft group that stores the cluster's configuration). No class
 * here owns a thread or a clock, so the deterministic simulator runs this code unchanged.
 *
 * <p>Internal: may change at any time. Public only for the balancer and the simulator.
 */
@NullMarked
package dev.flotilla.client.history;

import org.jspecify.annotations.NullMarked;
