/**
 * What operators ask of the cluster: groups and nodes are added and removed. An operation checks
 * that it can finish and stores the wanted state; the driver brings it about.
 */
@NullMarked
package dev.flotilla.control.operations;

import org.jspecify.annotations.NullMarked;
