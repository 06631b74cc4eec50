package dev.flotilla.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Effect.RoleChanged;
import dev.flotilla.raft.core.Role;
import org.junit.jupiter.api.Test;

final class LogThrottleTest {
  private static final long TERM = 4;
  private static final int NO_LEADER = 0;
  private static final int SELF = 1;
  private static final int PEER = 2;
  private static final long SECOND = 1_000_000_000L;

  private final LogThrottle throttle = new LogThrottle();

  private boolean isLogged(Role role, long term, int leader, long second) {
    return throttle.shouldLog(new RoleChanged(role, term, leader), second * SECOND);
  }

  @Test
  void repeatedFailedPreVotesAreLoggedOnceAMinute() {
    int logged = 0;
    for (int second = 0; second < 600; second++) {
      Role role = second % 2 == 0 ? Role.PRE_CANDIDATE : Role.FOLLOWER;
      logged += isLogged(role, TERM, NO_LEADER, second) ? 1 : 0;
    }
    assertThat(logged).as("two roles in each of ten minutes").isEqualTo(20);
    assertThat(throttle.takeSuppressed()).isEqualTo(580);
    assertThat(throttle.takeSuppressed()).isZero();
  }

  @Test
  void everyNewTermAndLeaderIsLogged() {
    assertThat(isLogged(Role.FOLLOWER, TERM, NO_LEADER, /* second= */ 0)).isTrue();
    assertThat(isLogged(Role.FOLLOWER, TERM, PEER, /* second= */ 0)).isTrue();
    assertThat(isLogged(Role.FOLLOWER, TERM + 1, PEER, /* second= */ 0)).isTrue();
    assertThat(isLogged(Role.LEADER, TERM + 2, SELF, /* second= */ 0)).isTrue();
    assertThat(throttle.takeSuppressed()).isZero();
  }

  @Test
  void aLostLeaderIsLoggedEvenSoonAfterALeaderlessPeriod() {
    assertThat(isLogged(Role.FOLLOWER, TERM, NO_LEADER, /* second= */ 0))
        .as("after a restart")
        .isTrue();
    assertThat(isLogged(Role.FOLLOWER, TERM, PEER, /* second= */ 1)).isTrue();
    assertThat(isLogged(Role.PRE_CANDIDATE, TERM, NO_LEADER, /* second= */ 30)).isTrue();
    assertThat(isLogged(Role.FOLLOWER, TERM, NO_LEADER, /* second= */ 31)).as("an outage").isTrue();
    assertThat(isLogged(Role.PRE_CANDIDATE, TERM, NO_LEADER, /* second= */ 32)).isFalse();
    assertThat(isLogged(Role.FOLLOWER, TERM, PEER, /* second= */ 33)).as("its end").isTrue();
  }

  @Test
  void aFlappingLeaderIsLoggedAtIntervals() {
    int logged = 0;
    for (int second = 0; second < 600; second++) {
      logged += isLogged(Role.FOLLOWER, TERM, second % 2 == 0 ? NO_LEADER : PEER, second) ? 1 : 0;
    }
    assertThat(logged).isEqualTo(10 * LogThrottle.MAX_PER_MINUTE);
  }
}
