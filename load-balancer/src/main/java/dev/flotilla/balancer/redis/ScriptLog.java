package dev.flotilla.balancer.redis;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.runtime.ScriptOutput;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writes the lines of {@code redis.log} to the balancer's log. Every user may run scripts, so a
 * limit keeps their lines from rotating the others out. Thread-safe.
 */
final class ScriptLog {
  private static final Logger log = LoggerFactory.getLogger(ScriptLog.class);

  private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LongSupplier nanoTime;
  private long windowStartNanos;
  private long linesInWindow;

  ScriptLog(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Like Redis, the log omits {@code LOG_DEBUG} and {@code LOG_VERBOSE} by default. */
  private static Level levelOf(int redisLevel) {
    return switch (redisLevel) {
      case 3 -> Level.WARN;
      case 2 -> Level.INFO;
      default -> Level.DEBUG;
    };
  }

  static boolean isEnabled(int redisLevel) {
    return log.isEnabledForLevel(levelOf(redisLevel));
  }

  synchronized void write(ScriptOutput.LogLine line) {
    long now = nanoTime.getAsLong();
    if (linesInWindow == 0 || now - windowStartNanos >= WINDOW_NANOS) {
      windowStartNanos = now;
      linesInWindow = 0;
    }
    if (++linesInWindow <= ScriptOutput.MAX_LOG_LINES) {
      log.atLevel(levelOf(line.level()))
          .log("event=redis-script-log {}", OneLine.printable(line.text()));
    } else if (linesInWindow == ScriptOutput.MAX_LOG_LINES + 1) {
      log.warn("event=redis-script-log-full further lines are omitted for the rest of a minute");
    }
  }
}
