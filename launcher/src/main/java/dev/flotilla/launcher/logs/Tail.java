package dev.flotilla.launcher.logs;

import java.util.List;

/**
 * The last lines of one or more logs.
 *
 * @param isTruncated whether lines are missing because keeping all requested lines would take too
 *     much memory
 */
public record Tail(List<LogLine> lines, boolean isTruncated) {}
