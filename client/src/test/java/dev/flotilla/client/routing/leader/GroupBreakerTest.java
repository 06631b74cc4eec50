package dev.flotilla.client.routing.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class GroupBreakerTest {
  private static final long LONG_WAIT = Duration.ofSeconds(5).toNanos();
  private static final long MOMENT = Duration.ofMillis(1).toNanos();

  private long nowNanos = 1;
  private GroupBreaker breaker;

  @BeforeEach
  void openIt() {
    breaker = new GroupBreaker("g1", () -> nowNanos);
    for (int i = 0; i < GroupBreaker.WINDOW; i++) {
      if (breaker.tryAcquire()) {
        breaker.failed(LONG_WAIT);
      }
    }
  }

  @Test
  void anOpenBreakerRefusesUntilItsTimeIsOver() {
    assertThat(breaker.tryAcquire()).isFalse();
    pass(GroupBreaker.OPEN_TIME);
    assertThat(breaker.tryAcquire()).isTrue();
  }

  @Test
  void aHandfulOfProbesAreLetThroughAndNoMore() {
    pass(GroupBreaker.OPEN_TIME);
    assertThat(permitted(100)).isEqualTo(4);
  }

  /**
   * Found by the simulator: requests to a recovered group were rejected until four lost probes
   * expired.
   */
  @Test
  void hangingProbesDoNotPreventTheBreakerFromClosing() {
    pass(GroupBreaker.OPEN_TIME);
    permitted(100);
    pass(GroupBreaker.OPEN_TIME);
    assertThat(permitted(100)).as("one more each time").isEqualTo(1);
    breaker.succeeded(MOMENT);
    assertThat(permitted(100)).isEqualTo(100);
  }

  @Test
  void failuresShorterThanTheTimeoutDoNotOpenTheBreaker() {
    GroupBreaker closed = new GroupBreaker("g1", () -> nowNanos);
    for (int i = 0; i < GroupBreaker.WINDOW; i++) {
      assertThat(closed.tryAcquire()).isTrue();
      closed.failed(GroupBreaker.TIMEOUT.toNanos() - 1);
    }
    assertThat(closed.tryAcquire()).isTrue();
  }

  private void pass(Duration time) {
    nowNanos += time.toNanos() + 1;
  }

  private int permitted(int asked) {
    int permitted = 0;
    for (int i = 0; i < asked; i++) {
      permitted += breaker.tryAcquire() ? 1 : 0;
    }
    return permitted;
  }
}
