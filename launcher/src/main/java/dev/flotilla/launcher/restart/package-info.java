/**
 * {@code flotilla restart}: restarts the nodes of any cluster one at a time. The rule and the
 * permit are in {@link dev.flotilla.control.restart}; this package waits for them, and runs the
 * restart.
 */
@NullMarked
package dev.flotilla.launcher.restart;

import org.jspecify.annotations.NullMarked;
