package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LogLayoutTest {
  private static final String FORGED =
      "x\n2026-01-01T00:00:00.000Z ERROR [main] d.f.Forged - event";

  @Test
  void anEventIsOneLine() {
    assertThat(lines("a {} b", null, 7))
        .singleElement()
        .asString()
        .matches(
            "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}\\S+ INFO  \\[main]"
                + " d.f.s.node.LogLayoutTest - a 7 b");
  }

  @Test
  void newlinesInMessagesCannotForgeLogLines() {
    assertThat(lines("cluster {}", null, FORGED))
        .singleElement()
        .asString()
        .contains("cluster x\\n2026-01-01");
    List<String> trace =
        lines("failed", new IllegalStateException(FORGED, new RuntimeException(FORGED)));
    assertThat(trace.subList(1, trace.size())).allMatch(line -> line.startsWith("\t"));
    assertThat(trace).anyMatch(line -> line.startsWith("\tat dev.flotilla"));
  }

  @Test
  void terminalControlCharactersAreEscaped() {
    assertThat(lines("{}", null, "\u001b[2J\r\u009b1m\u2028").getFirst())
        .endsWith("\\u001b[2J\\r\\u009b1m\\u2028");
  }

  @Test
  void aLineHasALimit() {
    assertThat(lines("{}", null, "x".repeat(1 << 20)).getFirst())
        .hasSizeLessThan(LogLayout.MAX_LINE_CHARS + 200)
        .endsWith("(1048576 characters)");
  }

  private static List<String> lines(
      String message, @Nullable Throwable failure, Object... arguments) {
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger(LogLayoutTest.class),
            Level.INFO,
            message,
            failure,
            arguments);
    event.setThreadName("main");
    return new LogLayout().doLayout(event).lines().toList();
  }
}
