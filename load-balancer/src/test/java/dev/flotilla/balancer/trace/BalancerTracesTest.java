package dev.flotilla.balancer.trace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BalancerTracesTest {
  private static final String ENDPOINT = "otel.exporter.otlp.endpoint";

  private static boolean isWanted(Map<String, String> settings) {
    return BalancerTraces.isEnabled(name -> settings.getOrDefault(name, ""));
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

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          otel.propagators               | b3                    | OTEL_PROPAGATORS
          otel.propagators               | none                  | OTEL_PROPAGATORS
          otel.propagators               | tracecontext, baggage | ''
          otel.metrics.exporter          | otlp                  | OTEL_METRICS_EXPORTER
          otel.logs.exporter             | none                  | ''
          otel.traces.sampler.arg        | 0.1                   | OTEL_TRACES_SAMPLER_ARG
          otel.exporter.otlp.certificate | ca.crt                | OTEL_EXPORTER_OTLP_CERTIFICATE
          otel.exporter.otlp.endpoint    | ''                    | OTEL_TRACES_SAMPLER
          """)
  void aVariableWithoutEffectIsNamed(String property, String value, String named) {
    Map<String, String> settings =
        new HashMap<>(
            Map.of(
                ENDPOINT,
                "x",
                "otel.exporter.otlp.protocol",
                "grpc",
                "otel.traces.sampler",
                "always_on"));
    settings.put(property, value);

    Map<String, String> ignored =
        BalancerTraces.ignoredVariables(name -> settings.getOrDefault(name, ""));

    assertThat(String.join(",", ignored.keySet())).isEqualTo(named);
  }
}
