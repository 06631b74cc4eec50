/**
 * Declarative cluster administration. An operation checks that it can complete, and stores the
 * desired state in the metadata group. The driver then reconciles the cluster with that state.
 */
@NullMarked
package dev.flotilla.control.operations;

import org.jspecify.annotations.NullMarked;
