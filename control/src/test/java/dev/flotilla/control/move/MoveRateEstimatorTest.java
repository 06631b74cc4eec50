package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.Pace;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MoveRateEstimatorTest {
  private long nanos;
  private final MoveRateEstimator pace =
      new MoveRateEstimator(MoveSettings.DEFAULT, () -> nanos, () -> 0);

  private void moveOneSlotIn(Duration time) {
    long beganNanos = nanos;
    nanos += time.toNanos();
    pace.recordMove(Move.newBuilder().addSlots(1).build(), beganNanos, 0);
  }

  private long millisPerSlot() {
    Pace measured = pace.estimate().orElseThrow();
    return measured.getMillis() / measured.getSlots();
  }

  @Test
  void anOutageBetweenTwoMovesDoesNotLowerTheEstimatedRate() {
    moveOneSlotIn(Duration.ofSeconds(4));
    nanos += Duration.ofMinutes(10).toNanos();
    moveOneSlotIn(Duration.ofSeconds(4));
    assertThat(millisPerSlot()).isEqualTo(4_000);
  }

  @Test
  void aLongMoveLowersTheEstimatedRate() {
    moveOneSlotIn(Duration.ofSeconds(4));
    moveOneSlotIn(Duration.ofMinutes(10));
    assertThat(millisPerSlot()).isEqualTo(600_000);
  }
}
