/**
 * Reconciliation loops that bring the cluster to the desired state stored in the metadata group.
 * The driver runs on its leader. Each node watches that state, and opens and deletes its replicas.
 */
@NullMarked
package dev.flotilla.control.driver;

import org.jspecify.annotations.NullMarked;
