package dev.flotilla.server.node;

import ch.qos.logback.classic.pattern.TargetLengthBasedClassNameAbbreviator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import dev.flotilla.common.text.OneLine;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;

/**
 * The log format: {@code TIME LEVEL [THREAD] LOGGER - MESSAGE}, followed by the indented stack
 * trace. Messages may contain untrusted input, so control characters are escaped and continuation
 * lines start with a tab. That prevents forged log lines and terminal escape sequences.
 */
final class LogLayout extends LayoutBase<ILoggingEvent> {
  static final int MAX_LINE_CHARS = 16 << 10;

  private static final int LOGGER_CHARS = 24;

  private final DateTimeFormatter time =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX").withZone(ZoneId.systemDefault());
  private final TargetLengthBasedClassNameAbbreviator loggers =
      new TargetLengthBasedClassNameAbbreviator(LOGGER_CHARS);

  @Override
  public String doLayout(ILoggingEvent event) {
    StringBuilder text = new StringBuilder(256);
    time.formatTo(Instant.ofEpochMilli(event.getTimeStamp()), text);
    text.append(' ').append(event.getLevel());
    text.append(event.getLevel().toString().length() < 5 ? "  [" : " [");
    text.append(event.getThreadName()).append("] ");
    text.append(loggers.abbreviate(event.getLoggerName())).append(" - ");
    escape(String.valueOf(event.getFormattedMessage()), text);
    text.append('\n');
    IThrowableProxy failure = event.getThrowableProxy();
    if (failure != null) {
      ThrowableProxyUtil.asString(failure)
          .lines()
          .forEach(line -> {
            text.append('\t');
            escape(line.strip(), text);
            text.append('\n');
          });
    }
    return text.toString();
  }

  private static void escape(String line, StringBuilder text) {
    int end = Math.min(line.length(), MAX_LINE_CHARS);
    text.append(OneLine.printable(line.substring(0, end)));
    if (end < line.length()) {
      text.append("… (").append(line.length()).append(" characters)");
    }
  }
}
