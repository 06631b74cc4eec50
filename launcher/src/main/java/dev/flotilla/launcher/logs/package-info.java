/**
 * Log tailing, as with {@code tail -F} over several files: reads the last lines of the logs in a
 * data directory's {@code logs} subdirectory, merges them by time, and follows new lines. {@link
 * dev.flotilla.server.node.LogFiles} writes the logs.
 */
@NullMarked
package dev.flotilla.launcher.logs;

import org.jspecify.annotations.NullMarked;
