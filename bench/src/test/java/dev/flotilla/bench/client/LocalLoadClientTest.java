package dev.flotilla.bench.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.fake.InMemoryDrivers;
import dev.flotilla.bench.load.Mix;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class LocalLoadClientTest {

  private final InMemoryDrivers system = new InMemoryDrivers();
  private final Set<String> clientTypes = ConcurrentHashMap.newKeySet();
  private final AtomicInteger starting = new AtomicInteger(2);

  private Driver.Factory drivers(String clientType) throws IOException {
    if (starting.getAndDecrement() > 0) {
      throw new IOException("nobody listens yet");
    }
    clientTypes.add(clientType);
    return system.factory(clientType, "", List.of());
  }

  @Test
  void everyCellIsMeasuredOnceTheSystemAnswers() throws Exception {
    List<LoadCase> cells =
        List.of(
            new LoadCase("a", Mix.SET, 4),
            new LoadCase("a", Mix.GET, 4),
            new LoadCase("b", Mix.GET, 2),
            new LoadCase("b", Mix.SET, 1));
    LocalLoadClient trial =
        new LocalLoadClient(
            this::drivers, new LocalLoadClient.Config("", "", List.of(), 100, 16, true));

    for (LoadCase cell : cells) {
      Reading reading = trial.run(cell, 0.01, 0.05);
      assertThat(reading.failures()).isZero();
      assertThat(reading.perSecond()).isPositive();
      assertThat(reading.p99Millis()).isGreaterThanOrEqualTo(reading.p50Millis());
    }
    assertThat(system.store).as("the keys and the first one").hasSize(101);
    assertThat(clientTypes).containsExactlyInAnyOrder("a", "b");
  }
}
