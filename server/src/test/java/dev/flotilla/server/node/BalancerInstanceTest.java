package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Ticket;
import dev.flotilla.common.liveness.Liveness;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BalancerInstanceTest {
  private static final long ROUND_TRIP_NANOS = 100_000_000L;

  private long now;

  @Test
  void theRouterAcceptsAllThatTheQueueAdmitsForADistantGroup() {
    AdmissionQueue queue =
        new AdmissionQueue(new Liveness(() -> now), (_, _) -> {}, () -> ROUND_TRIP_NANOS);
    for (int round = 0; round < 20; round++) {
      List<Ticket> admitted = new ArrayList<>();
      for (boolean writes : List.of(false, true)) {
        Demand demand = Demand.ofKey(/* group= */ 1, writes, /* bytes= */ 100);
        for (Ticket next = queue.tryStart(demand); next != null; next = queue.tryStart(demand)) {
          admitted.add(next);
        }
      }
      assertThat(BalancerInstance.ROUTING.maxInFlightPerGroup()).isGreaterThan(admitted.size());
      now += ROUND_TRIP_NANOS;
      admitted.forEach(ticket -> queue.finish(ticket, /* isAnswered= */ true));
    }
  }
}
