package dev.flotilla.raft.replica;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The leader holds the state machine's background commands back for as long as its budget says. */
class WakeScheduleTest {
  private final List<BackgroundKind> reserved = new ArrayList<>();
  private long waitNanos;
  private final WakeSchedule schedule =
      new WakeSchedule(kind -> {
        reserved.add(kind);
        return waitNanos;
      });
  private long nowNanos = MILLISECONDS.toNanos(1_000);

  /** Applies the command at this index, after which a different one is due at the given time. */
  private void apply(int index, long nextMillis) {
    schedule.onProposed(index);
    schedule.update(
        Optional.of(new Wake(nextMillis, new byte[] {(byte) index}, BackgroundKind.CLEANUP)),
        index,
        nowNanos);
  }

  @Test
  void aCommandReservesItsTimeOnceAndWaitsForIt() {
    waitNanos = MILLISECONDS.toNanos(7);
    apply(1, 0);

    assertThat(schedule.dueCommand(nowNanos, 0)).isEmpty();
    assertThat(schedule.nextDeadlineNanos(nowNanos, 0)).isEqualTo(nowNanos + waitNanos);
    assertThat(schedule.dueCommand(nowNanos + waitNanos - 1, 0)).isEmpty();
    assertThat(schedule.dueCommand(nowNanos + waitNanos, 0)).isPresent();
    assertThat(reserved).containsExactly(BackgroundKind.CLEANUP);
  }

  @Test
  void aCommandThatIsNotDueReservesNothing() {
    apply(1, 500);

    assertThat(schedule.dueCommand(nowNanos, 499)).isEmpty();
    assertThat(reserved).isEmpty();
  }

  @Test
  void aCommandWithoutAKindIsNotHeldBack() {
    waitNanos = MILLISECONDS.toNanos(7);
    schedule.update(Optional.of(new Wake(0, new byte[1])), 0, nowNanos);
    assertThat(schedule.dueCommand(nowNanos, 0)).isPresent();
  }
}
