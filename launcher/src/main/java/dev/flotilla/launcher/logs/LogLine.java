package dev.flotilla.launcher.logs;

import java.time.Instant;

/**
 * A line of a process's log.
 *
 * @param source the name of the process, such as {@code n1}
 * @param timestamp when the line was written; a line without a timestamp inherits that of the
 *     previous line
 */
public record LogLine(String source, Instant timestamp, String text) {}
