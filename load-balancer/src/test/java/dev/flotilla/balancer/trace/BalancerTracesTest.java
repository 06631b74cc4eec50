package dev.flotilla.balancer.trace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class BalancerTracesTest {
  private static final String ENDPOINT = "otel.exporter.otlp.endpoint";

  private static boolean isWanted(Map<String, String> settings) {
    return BalancerTraces.isWanted(name -> settings.getOrDefault(name, ""));
  }

  @Test
  void tracesNeedAnEndpointAndCanBeTurnedOff() {
    assertThat(isWanted(Map.of("otel.traces.exporter", "otlp", "otel.service.name", "db")))
        .isFalse();
    assertThat(isWanted(Map.of(ENDPOINT, "x"))).isTrue();
    assertThat(isWanted(Map.of("otel.exporter.otlp.traces.endpoint", "x"))).isTrue();
    assertThat(isWanted(Map.of(ENDPOINT, "x", "otel.sdk.disabled", "TRUE"))).isFalse();
    assertThat(isWanted(Map.of(ENDPOINT, "x", "otel.traces.exporter", "none"))).isFalse();
  }
}
