/**
 * Rolling restart: {@code flotilla restart} restarts the nodes of any cluster one at a time. {@link
 * dev.flotilla.control.restart} has the permit, and the rule for when a node can stop.
 */
@NullMarked
package dev.flotilla.launcher.restart;

import org.jspecify.annotations.NullMarked;
