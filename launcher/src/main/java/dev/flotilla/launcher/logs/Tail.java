package dev.flotilla.launcher.logs;

import java.util.List;

/**
 * The last lines of one or more logs.
 *
 * @param isTruncated whether lines are missing because of the memory limit
 */
public record Tail(List<LogLine> lines, boolean isTruncated) {}
