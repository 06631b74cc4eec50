/**
 * A watchdog process that terminates the command run by {@code flotilla lock} or {@code flotilla
 * elect} before the lock's lease expires.
 *
 * <p>The holder (the process that holds the lease) may be killed or paused, so it does not run the
 * command itself. The holder starts a second, small JVM, the {@link
 * dev.flotilla.launcher.guard.Guard}, and sends it the lease's deadline after each renewal. The
 * guard runs the command, and stops all of the command's processes when the deadline approaches or
 * the holder exits.
 *
 * <p>The holder and the guard exchange lines over a Unix domain socket, which leaves standard input
 * to the command. Deadlines are values of {@link java.lang.System#nanoTime}, which all JVMs of a
 * machine share. A duration would be wrong if the holder were paused before sending it.
 *
 * <pre>
 * holder: deadline NANOS | stop | kill
 * guard:  started PID, and at the end: ended CODE | expired | failed MESSAGE
 * </pre>
 *
 * <p>Without renewals, the guard sends SIGTERM 2.5 s and SIGKILL 1 s before the lease expires.
 * Daemonized processes are tracked only on Linux. If the guard is killed together with the holder,
 * nothing stops the command.
 */
@NullMarked
package dev.flotilla.launcher.guard;

import org.jspecify.annotations.NullMarked;
