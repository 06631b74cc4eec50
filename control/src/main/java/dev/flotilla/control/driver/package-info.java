/**
 * Brings the cluster to the state that {@code meta} records as wanted. One driver runs beside the
 * leader of {@code meta}; nodes open and delete their replicas by following the same records.
 */
@NullMarked
package dev.flotilla.control.driver;

import org.jspecify.annotations.NullMarked;
