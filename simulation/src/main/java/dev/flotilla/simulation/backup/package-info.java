/**
 * Runs the backup service against a simulated cluster, and restores every cut that it takes.
 *
 * <p>The service blocks, and a run has one thread. So the service is the run's main program: while
 * one of its calls waits, it lets the timeline advance.
 */
@NullMarked
package dev.flotilla.simulation.backup;

import org.jspecify.annotations.NullMarked;
