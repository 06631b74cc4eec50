package dev.flotilla.raft.replica;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.fsm.Wake;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The leader throttles the state machine's background commands to leave time for clients. */
class WakeScheduleTest {
  private final WakeSchedule schedule = new WakeSchedule();
  private long nowNanos = MILLISECONDS.toNanos(1_000);

  /** Applies the command at this index, after which a different command is due immediately. */
  private void applyAfter(int millis, int index) {
    nowNanos += MILLISECONDS.toNanos(millis);
    schedule.update(Optional.of(new Wake(0, new byte[] {(byte) index})), index, nowNanos);
  }

  @ParameterizedTest
  @CsvSource({"7, 7", "400, 50"})
  void whileClientsAreBusyItPausesAsLongAsTheCommandTookUpToALimit(
      int tookMillis, int pauseMillis) {
    schedule.onProposed(1, nowNanos);
    schedule.onClientRequest();
    applyAfter(tookMillis, 1);

    long endNanos = nowNanos + MILLISECONDS.toNanos(pauseMillis);
    assertThat(schedule.nextDeadlineNanos(nowNanos, 0)).isEqualTo(endNanos);
    assertThat(schedule.dueCommand(endNanos - 1, 0)).isEmpty();
    assertThat(schedule.dueCommand(endNanos, 0)).isPresent();
  }

  @Test
  void itDoesNotPauseIfNoRequestCameDuringTheCommand() {
    schedule.onClientRequest();
    schedule.onProposed(1, nowNanos);
    applyAfter(7, 1);

    assertThat(schedule.dueCommand(nowNanos, 0)).isPresent();
  }
}
