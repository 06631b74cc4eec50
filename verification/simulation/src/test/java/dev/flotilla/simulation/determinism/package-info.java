/**
 * Checks that the classes that run inside the simulator follow the rules for deterministic
 * execution.
 */
@NullMarked
package dev.flotilla.simulation.determinism;

import org.jspecify.annotations.NullMarked;
