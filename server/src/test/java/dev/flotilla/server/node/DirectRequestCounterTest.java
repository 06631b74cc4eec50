package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.RequestBatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DirectRequestCounterTest {
  private static final int META = 9;

  private long nanos;
  private final DirectRequestCounter direct = new DirectRequestCounter(META, () -> nanos);

  private double afterSeconds(int seconds, int requestsInEach) {
    RequestBatch.Builder batch = RequestBatch.newBuilder();
    batch.addRequestsBuilder().setGroup(META);
    IntStream.range(0, requestsInEach).forEach(_ -> batch.addRequestsBuilder().setGroup(1));
    double rate = -1;
    for (int i = 0; i < seconds; i++) {
      direct.count(batch.build());
      nanos += TimeUnit.SECONDS.toNanos(1);
      rate = direct.perSecond();
    }
    return rate;
  }

  @Test
  void theRateIsThatOfTheLastTenSecondsWithoutReadsOfTheLayout() {
    assertThat(afterSeconds(20, 100)).isEqualTo(100);
    assertThat(afterSeconds(5, 0)).isEqualTo(50);
    assertThat(afterSeconds(5, 0)).isZero();
  }
}
