package dev.flotilla.balancer.admission;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.memory.MemoryPlan;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LargeBodyTest {
  private static final AdmissionLimits LIMITS =
      new AdmissionLimits(4_096, ValueLimits.MAX_BYTES, MemoryPlan.SMALLEST, Duration.ofSeconds(5));

  private final AdmissionControl gate =
      TestGates.open(new NoGroups(), LIMITS, new SimpleMeterRegistry());
  private final EventExecutor loop = new EmbeddedChannel().eventLoop();

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aQueueOfBodiesLeavesRoomForTheLargestValueAndEachGetsItsResponse(int callers) {
    List<Permit> permits = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      int bytes = i % 2 == 0 ? 1_000_000 : 100_000;
      permits.add(gate.tryAdmit(gate.connect("caller" + i % callers)));
      var _ = new LargeBody(permits.getLast(), "group" + i % 3, bytes).reserve(bytes, 0, loop);
    }

    for (Permit oldest : permits) {
      try (Permit withoutBody = gate.tryAdmit(oldest.caller())) {
        assertThat(withoutBody.tryReserve(ValueLimits.MAX_BYTES)).isTrue();
      }
      assertThat(oldest.reserve(TxnLimits.MAX_BYTES)).isCompletedWithValue(true);
      oldest.close();
    }
  }

  @Test
  void theLargestPercentEncodedFormFits() {
    int bytes = 3 * (ValueLimits.MAX_BYTES + 2 * LIMITS.maxKeyBytes()) + 256;
    LargeBody body = new LargeBody(gate.tryAdmit(gate.connect("somebody")), "form", bytes);

    assertThat(body.reserve(bytes, 0, loop)).isCompletedWithValue(true);
  }
}
