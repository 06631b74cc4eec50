package dev.flotilla.launcher.logs;

import java.util.List;

/** The last lines of one or more logs, which are truncated if they take too much memory. */
public record Tail(List<LogLine> lines, boolean isTruncated) {}
