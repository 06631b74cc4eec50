package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.control.v1.Move;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ClientLoadTest {
  private static final int SOURCE = 1;

  private long nowNanos;
  private long requests;
  private final ClientLoad load =
      new ClientLoad(
          new Timers(
              new RouterEnvironment(() -> nowNanos, (_, _) -> () -> {}, new SplittableRandom(1))));

  private boolean isBusyAfter(long millis, int newRequests) {
    nowNanos += millis * 1_000_000;
    requests += newRequests;
    load.record(SOURCE, requests);
    return load.affects(Move.newBuilder().setSource(SOURCE).setTarget(2).build());
  }

  @Test
  void aSmallApplicationKeepsAGroupBusyThroughShortGaps() {
    load.record(SOURCE, 0);
    assertThat(isBusyAfter(100, 0)).isFalse();
    assertThat(isBusyAfter(100, 5)).isTrue();
    assertThat(isBusyAfter(900, 0)).isTrue();
    assertThat(isBusyAfter(1_100, 100)).isTrue();
    assertThat(isBusyAfter(2_000, 0)).isFalse();
  }
}
