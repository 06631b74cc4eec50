package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Resolve;
import org.junit.jupiter.api.Test;

class ResolveThrottleTest {
  private static Command resolve(long ballot) {
    return Command.newBuilder()
        .setResolve(Resolve.newBuilder().setAttempt(Attempt.newBuilder().setBallot(ballot)))
        .build();
  }

  @Test
  void afterABurstOnlyLargeTransactionsWaitForTheGroupsShareOfTheRate() {
    ResolveThrottle throttle = new ResolveThrottle();
    Command large = resolve(TxnLimits.LARGE_BALLOT);
    for (int step = 0; step <= 50; step++) {
      assertThat(throttle.shouldDelay(large, 0)).isFalse();
      throttle.add(1_000, Slots.COUNT / 2, 0);
    }

    assertThat(throttle.shouldDelay(large, 199)).isTrue();
    assertThat(throttle.shouldDelay(resolve(7), 199)).isFalse();
    assertThat(throttle.shouldDelay(large, 200)).isFalse();
    assertThat(throttle.isActive()).isFalse();
  }

  @Test
  void theResolverWaitsOnlyWhileTheCoordinatorIsAtWork() {
    ResolveThrottle throttle = new ResolveThrottle();
    Command ofResolver = resolve(TxnLimits.LARGE_BALLOT);
    Command.Builder ofCoordinator = ofResolver.toBuilder();
    ofCoordinator.getResolveBuilder().setMaxRecords(400);

    throttle.recordCoordinatorStep(0);

    assertThat(throttle.shouldDelay(ofCoordinator.build(), 999)).isFalse();
    assertThat(throttle.shouldDelay(ofResolver, 999)).isTrue();
    assertThat(throttle.shouldDelay(ofResolver, 1_000)).isFalse();
  }
}
