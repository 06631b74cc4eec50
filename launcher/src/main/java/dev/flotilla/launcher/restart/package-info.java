/**
 * Rolling restart: {@code flotilla restart} restarts the nodes of any cluster one at a time. {@link
 * dev.flotilla.control.restart} has the rule for when a node can safely stop, and the permit (a
 * cluster-wide lock that allows one restart at a time). This package waits for both, and runs the
 * restart.
 */
@NullMarked
package dev.flotilla.launcher.restart;

import org.jspecify.annotations.NullMarked;
