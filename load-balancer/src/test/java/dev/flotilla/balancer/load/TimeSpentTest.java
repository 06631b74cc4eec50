package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.client.routing.TimePart;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TimeSpentTest {
  @Test
  void waitsForSeveralGroupsAtOnceCountOnce() {
    PartTimer timer = new PartTimer(TimePart.READING, 100);
    timer.waited(TimePart.LEADER, 1, 110, 500);
    timer.waited(TimePart.LEADER, 2, 110, 600);
    timer.beganAgain();
    timer.enter(TimePart.COMMITTING, 620);

    TimeSpent spent = TimeSpent.of(timer, 700, 700);

    assertThat(spent.nanos())
        .isEqualTo(
            Map.of(
                TimePart.QUEUED, 100L,
                TimePart.READING, 30L,
                TimePart.LEADER, 490L,
                TimePart.COMMITTING, 80L));
    assertThat(spent.largest()).isEqualTo(TimePart.LEADER);
    assertThat(spent.group()).isEqualTo(2);
    assertThat(spent.restarts()).isEqualTo(1);
  }

  @Test
  void thePartsNeverExceedTheWhole() {
    PartTimer timer = new PartTimer(TimePart.READING, 0);
    timer.enter(TimePart.COMPUTING, 100);

    assertThat(TimeSpent.of(timer, 200, 400).nanos())
        .isEqualTo(Map.of(TimePart.READING, 50L, TimePart.COMPUTING, 150L));
  }
}
