/**
 * Declarative cluster administration, such as adding and removing groups and nodes. An operation
 * checks that it can complete, and stores the desired state in the metadata group. The control loop
 * on that group's leader then reconciles the cluster with the desired state.
 */
@NullMarked
package dev.flotilla.control.operations;

import org.jspecify.annotations.NullMarked;
