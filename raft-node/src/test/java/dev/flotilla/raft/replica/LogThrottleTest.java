package dev.flotilla.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.RoleChanged;
import dev.flotilla.raft.core.Role;
import org.junit.jupiter.api.Test;

final class LogThrottleTest {
  private static final long SECOND = 1_000_000_000L;

  private final LogThrottle throttle = new LogThrottle();

  private boolean isDue(Role role, long term, int leader, long second) {
    return throttle.shouldLog(new RoleChanged(role, term, leader), second * SECOND);
  }

  @Test
  void repeatedFailedPreVotesAreLoggedOnceAMinute() {
    int told = 0;
    for (int second = 0; second < 600; second++) {
      Role role = second % 2 == 0 ? Role.PRE_CANDIDATE : Role.FOLLOWER;
      told += isDue(role, 4, 0, second) ? 1 : 0;
    }
    assertThat(told).isEqualTo(20);
    assertThat(throttle.takeSuppressed()).isEqualTo(580);
    assertThat(throttle.takeSuppressed()).isZero();
  }

  @Test
  void everyNewTermAndLeaderIsLogged() {
    assertThat(isDue(Role.FOLLOWER, 4, 0, 0)).isTrue();
    assertThat(isDue(Role.FOLLOWER, 4, 2, 0)).isTrue();
    assertThat(isDue(Role.FOLLOWER, 5, 2, 0)).isTrue();
    assertThat(isDue(Role.LEADER, 6, 1, 0)).isTrue();
    assertThat(throttle.takeSuppressed()).isZero();
  }

  @Test
  void aLostLeaderIsLoggedEvenSoonAfterALeaderlessPeriod() {
    assertThat(isDue(Role.FOLLOWER, 4, 0, 0)).as("after a restart").isTrue();
    assertThat(isDue(Role.FOLLOWER, 4, 2, 1)).isTrue();
    assertThat(isDue(Role.PRE_CANDIDATE, 4, 0, 30)).isTrue();
    assertThat(isDue(Role.FOLLOWER, 4, 0, 31)).as("an outage").isTrue();
    assertThat(isDue(Role.PRE_CANDIDATE, 4, 0, 32)).isFalse();
    assertThat(isDue(Role.FOLLOWER, 4, 2, 33)).as("its end").isTrue();
  }

  @Test
  void aFlappingLeaderIsLoggedAtIntervals() {
    int told = 0;
    for (int second = 0; second < 600; second++) {
      told += isDue(Role.FOLLOWER, 4, second % 2 == 0 ? 0 : 2, second) ? 1 : 0;
    }
    assertThat(told).isEqualTo(10 * LogThrottle.MAX_PER_MINUTE);
  }
}
