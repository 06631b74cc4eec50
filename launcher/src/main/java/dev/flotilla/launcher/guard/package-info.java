/**
 * Ends the command of {@code flotilla lock} and {@code elect} before the lease ends.
 *
 * <p>The process that holds the lease may be killed or paused, so it does not run the command
 * itself. It starts a second, small JVM, the {@link dev.flotilla.launcher.guard.Guard}, and tells
 * it after each renewal when the lease ends. The guard runs the command, and stops all its
 * processes when that time comes near or the holder is gone.
 *
 * <p>The two exchange lines over a Unix domain socket, which leaves standard input to the command.
 * Times are values of {@link java.lang.System#nanoTime}, which all JVMs of a machine share. A
 * duration would be wrong if the holder were paused before it is sent.
 *
 * <pre>
 * holder: deadline NANOS | stop | kill
 * guard:  started PID, and at the end: ended CODE | expired | failed MESSAGE
 * </pre>
 *
 * <p>Without renewals, the guard sends SIGTERM 2.5 s and SIGKILL 1 s before the lease ends. It
 * follows daemons only on Linux, and nothing is stopped if it is killed together with the holder.
 */
@NullMarked
package dev.flotilla.launcher.guard;

import org.jspecify.annotations.NullMarked;
