/**
 * Reads the logs in a data directory's folder {@code logs}: their last lines, merged by time, and
 * new lines as they come. {@link dev.flotilla.server.node.LogFiles} writes them.
 */
@NullMarked
package dev.flotilla.launcher.logs;

import org.jspecify.annotations.NullMarked;
