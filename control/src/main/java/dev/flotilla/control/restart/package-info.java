/**
 * Decides when a node may be restarted, and when it is back.
 *
 * <p>{@link dev.flotilla.control.restart.RestartRule} judges a view of the cluster. Two operators
 * could both get its yes for different nodes, so a yes counts only with the permit, one record in
 * {@code meta} that is written by comparison ({@link dev.flotilla.control.restart.RestartPermit}).
 * The record is read before the view is taken. So no other restart can have started in between,
 * even one that has ended since.
 *
 * <p>The record is an ordinary key, so all of this works with nodes of earlier releases.
 */
@NullMarked
package dev.flotilla.control.restart;

import org.jspecify.annotations.NullMarked;
