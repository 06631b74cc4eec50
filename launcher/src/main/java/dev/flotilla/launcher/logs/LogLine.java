package dev.flotilla.launcher.logs;

import java.time.Instant;

/** A line of a process's log. A line without a timestamp inherits that of the previous line. */
public record LogLine(String source, Instant timestamp, String text) {}
