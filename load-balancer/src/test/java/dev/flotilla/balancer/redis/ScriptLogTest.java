package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated
final class ScriptLogTest {
  private final TestRedisPort port = new TestRedisPort();
  private final Logger log =
      (Logger) LoggerFactory.getLogger("dev.flotilla.balancer.redis.ScriptLog");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

  @BeforeEach
  void listen() {
    appender.start();
    log.addAppender(appender);
    log.setLevel(Level.INFO);
    log.setAdditive(false);
  }

  @AfterEach
  void close() throws Exception {
    log.detachAppender(appender);
    log.setLevel(null);
    log.setAdditive(true);
    port.close();
  }

  private List<String> linesOf(String... command) throws IOException {
    port.connect().write(RespSocket.command(command)).read();
    List<String> lines =
        appender.list.stream().map(it -> it.getLevel() + " " + it.getFormattedMessage()).toList();
    appender.list.clear();
    return lines;
  }

  /** The undeclared key makes the script run twice. */
  @Test
  void aLineIsWrittenOnceEvenIfItsScriptRunsAgainOrFails() throws IOException {
    String script =
        """
        redis.log(redis.LOG_NOTICE, 'a\\nb', 7, {}, 'c')
        redis.log(redis.LOG_VERBOSE, 'hidden')
        redis.call('GET', 'undeclared')
        redis.log(redis.LOG_WARNING, 'end')
        error('failed')\
        """;

    assertThat(linesOf("EVAL", script, "0"))
        .containsExactly(
            "INFO event=redis-script-log a\\nb 7 c", "WARN event=redis-script-log end");
  }

  @Test
  void aLibraryLogsWhenItIsLoaded() throws IOException {
    String library =
        "#!lua name=a\nredis.log(3, 'loaded') redis.register_function('f', function() end)";

    assertThat(linesOf("FUNCTION", "LOAD", library))
        .containsExactly("WARN event=redis-script-log loaded");
  }

  @Test
  void aFloodIsCutShortForAMinute() throws IOException {
    String flood = "for i = 1, 1000 do redis.log(3, string.rep('x', 5000)) end";

    List<String> lines = linesOf("EVAL", flood, "0");

    assertThat(lines).hasSize(101).allMatch(line -> line.length() < 1_100);
    assertThat(lines.getLast()).contains("omitted");
    assertThat(linesOf("EVAL", flood, "0")).isEmpty();
    port.pass(60);
    assertThat(linesOf("EVAL", "redis.log(3, 'again')", "0")).hasSize(1);
  }
}
