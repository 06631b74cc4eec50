package dev.flotilla.bench.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.fake.InMemoryDrivers;
import dev.flotilla.bench.load.Dataset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class WriteLoadTest {
  private final InMemoryDrivers system = new InMemoryDrivers();
  private final Dataset data = new Dataset("bench-", 100, 16);
  private final WriteLoad load =
      new WriteLoad(system.factory("", "", List.of()), data, _ -> 7, 4, 0.01);

  @Test
  void theChosenKeysAreWrittenUntilTheWorkEnds() throws Exception {
    Reading reading =
        load.measureDuring(() -> {
          system.store.clear();
          await().until(() -> !system.store.isEmpty());
        });

    assertThat(reading.perSecond()).isPositive();
    assertThat(system.store).containsOnlyKeys(ByteBuffer.wrap(data.key(7)));
  }

  @Test
  void workThatFailsEndsTheLoad() {
    assertThatThrownBy(() ->
            load.measureDuring(() -> {
              throw new IOException("refused");
            }))
        .hasMessage("refused");
  }
}
