/**
 * Invariant checking for the simulator. The checkers verify the properties that must hold after
 * every event, and record coverage of the situations that must occur at least once over many runs.
 */
@NullMarked
package dev.flotilla.simulation.check;

import org.jspecify.annotations.NullMarked;
