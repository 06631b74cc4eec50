/**
 * Simulation testing of backup and restore. Runs the backup service against a simulated cluster,
 * and restores every consistent cut (one log position per group) that the service takes.
 *
 * <p>The service makes blocking calls, but a run has only one thread. The service therefore acts as
 * the run's main program, and each blocking call advances virtual time while it waits.
 */
@NullMarked
package dev.flotilla.simulation.backup;

import org.jspecify.annotations.NullMarked;
