/**
 * Workload monitoring commands: {@code flotilla top} for the current client load, and {@code
 * flotilla slow} for the slow operation log.
 */
@NullMarked
package dev.flotilla.launcher.load;

import org.jspecify.annotations.NullMarked;
