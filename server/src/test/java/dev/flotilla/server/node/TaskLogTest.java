package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class TaskLogTest {
  private long seconds;

  @Test
  void aTaskThatFailsEverySecondIsLoggedOnceAMinute() {
    PeriodicTask task = new Tasks(() -> TimeUnit.SECONDS.toNanos(seconds)).named("sweep");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(Tasks.class);
    lines.start();
    log.addAppender(lines);
    try {
      for (; seconds < 150; seconds++) {
        task.run(() -> {
          throw new IOException("no disk");
        });
      }
    } finally {
      log.detachAppender(lines);
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("sweep"))
        .isEqualTo(Collections.nCopies(3, "event=task-failed task=sweep why=\"no disk\""));
  }
}
