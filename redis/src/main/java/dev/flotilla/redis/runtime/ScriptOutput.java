package dev.flotilla.redis.runtime;

import java.util.ArrayList;
import java.util.List;

/**
 * The lines that one run of a job's scripts has for MONITOR and for the log. A run may be discarded
 * and repeated, so they are kept until the job ends.
 */
public final class ScriptOutput {
  /** The lines of {@code redis.log} that a balancer writes in a minute. */
  public static final int MAX_LOG_LINES = 100;

  private static final int MAX_LOG_LINE_CHARS = 1 << 10;
  private static final int MAX_MONITOR_CHARS = 1 << 20;

  /** A line of {@code redis.log}, with one of Redis's levels from 0 to 3. */
  public record LogLine(int level, String text) {}

  public final List<LogLine> logLines = new ArrayList<>();
  public final List<String> monitorLines = new ArrayList<>();
  private long monitorChars;

  /** Keeps one line beyond the limit, which makes the log say that lines are omitted. */
  public void addLogLine(int level, String text) {
    if (logLines.size() <= MAX_LOG_LINES) {
      boolean isLong = text.length() > MAX_LOG_LINE_CHARS;
      logLines.add(
          new LogLine(level, isLong ? text.substring(0, MAX_LOG_LINE_CHARS) + "..." : text));
    }
  }

  public void addMonitorLine(String line) {
    monitorChars += line.length();
    if (!lacksMonitorLines()) {
      monitorLines.add(line);
    }
  }

  public boolean lacksMonitorLines() {
    return monitorChars > MAX_MONITOR_CHARS;
  }
}
