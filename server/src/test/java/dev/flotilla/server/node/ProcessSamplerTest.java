package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.health.v1.ProcessUsage;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ProcessSamplerTest {
  private long nowNanos;
  private long cpuNanos = 7 * ProcessSampler.INTERVAL_NANOS;
  private OptionalLong residentBytes = OptionalLong.of(4_096);
  private Runnable due = () -> {};
  private final ProcessSampler sampler =
      new ProcessSampler(
          () -> cpuNanos,
          () -> residentBytes,
          new RouterEnvironment(
              () -> nowNanos,
              (_, action) -> {
                due = action;
                return () -> {};
              },
              new Random(1)));

  private ProcessUsage sampleAfterUsing(int cores) {
    nowNanos += ProcessSampler.INTERVAL_NANOS;
    cpuNanos += cores * ProcessSampler.INTERVAL_NANOS;
    due.run();
    return sampler.latest().orElseThrow();
  }

  @Test
  void aSampleCoversOnlyTheLastInterval() {
    sampler.start();

    assertThat(sampler.latest()).isEmpty();
    assertThat(sampleAfterUsing(2).getCpuCores()).isEqualTo(2f);
    assertThat(sampleAfterUsing(0))
        .isEqualTo(ProcessUsage.newBuilder().setCpuCores(0).setResidentBytes(4_096).build());
  }

  @Test
  void unknownValuesAreAbsentInsteadOfZero() {
    cpuNanos = -1;
    residentBytes = OptionalLong.empty();
    sampler.start();

    assertThat(sampleAfterUsing(0)).isEqualTo(ProcessUsage.getDefaultInstance());
  }
}
