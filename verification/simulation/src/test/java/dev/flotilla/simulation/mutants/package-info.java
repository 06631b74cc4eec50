/**
 * Mutation tests of the simulator: small deliberate bugs, each of which the simulator must detect.
 *
 * <p>A {@link dev.flotilla.simulation.mutants.Mutant} describes text replacements in source files.
 * The mutated files are compiled in memory, one at a time, and loaded in place of the real classes,
 * together with a separate copy of the simulator.
 */
@NullMarked
package dev.flotilla.simulation.mutants;

import org.jspecify.annotations.NullMarked;
