/**
 * Cluster discovery from seed addresses. The result is the cluster's layout: its groups, the
 * addresses of their nodes, and the group of each slot.
 *
 * <p>Internal: may change at any time. Public only for the balancer, the command line and the
 * simulator.
 */
@NullMarked
package dev.flotilla.client.discovery;

import org.jspecify.annotations.NullMarked;
