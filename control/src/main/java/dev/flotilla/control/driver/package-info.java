/**
 * Reconciliation loops that bring the cluster to the desired state stored in the metadata group.
 * The driver (the cluster-wide control loop) runs on the metadata group's leader. Each node watches
 * the same state, and opens and deletes its own replicas accordingly.
 */
@NullMarked
package dev.flotilla.control.driver;

import org.jspecify.annotations.NullMarked;
