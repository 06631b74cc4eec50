/**
 * Rolling restart coordination: decides when a node may be restarted, and when it has caught up
 * again.
 *
 * <p>{@link dev.flotilla.control.restart.RestartRule} checks a view of the cluster. Two operators
 * could both pass that check for different nodes, so a restart also needs the {@link
 * dev.flotilla.control.restart.RestartPermit}, a single record in the metadata group that is
 * written by compare-and-set. The record is read before the view is taken. A successful write
 * therefore proves that no other restart began in between, even one that has since ended.
 *
 * <p>The record is just a key and needs no special support from the nodes, so the protocol also
 * works with nodes of earlier releases.
 */
@NullMarked
package dev.flotilla.control.restart;

import org.jspecify.annotations.NullMarked;
