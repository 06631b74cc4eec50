/**
 * Fault injection for the simulator. Faults are plain data, generated before the run, so that the
 * fault list of a failing run can be minimized.
 */
@NullMarked
package dev.flotilla.simulation.faults;

import org.jspecify.annotations.NullMarked;
