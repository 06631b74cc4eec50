package dev.flotilla.system.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** A value of the chart takes effect, or the chart warns that it does not. */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
final class HelmValuesTest {
  @TempDir private Path directory;

  private JsonNode balancers(String kind, String values) throws IOException {
    return Manifests.parse(Chart.copy(directory).render(values)).the(kind, "flotilla-balancer");
  }

  @Test
  void aChangeOfEventLoopsRestartsTheBalancers() throws IOException {
    assertThat(Manifests.podOf(balancers("Deployment", "balancer: {eventLoops: 3}")))
        .isNotEqualTo(Manifests.podOf(balancers("Deployment", "{}")));
  }

  @ParameterizedTest
  @CsvSource({"http://$(HOST_IP):4318, 4318", "https://traces.example/otlp, 443"})
  void theNetworkPolicyLetsTracesOut(String url, int port) throws IOException {
    String values =
        "balancer: {env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: '%s'}, {name: OTHER, value: 'http://a:1'}]}"
            .formatted(url);

    assertThat(balancers("NetworkPolicy", values).at("/spec/egress").findValues("port"))
        .map(JsonNode::asInt)
        .containsOnly(53, port);
  }

  @Test
  void theDefaultsCauseNoWarning() throws IOException {
    assertThat(Chart.copy(directory).render("{}", "1.27.0")).doesNotContain("warning: ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          node: {zoneFromLabel: true}                                   | balancer.replicas is 2
          node: {zoneFromLabel: true, topologyKey: rack}                | Kubernetes does not copy the label rack
          tls: {insecure: true, secret: own}                            | tls.insecure
          balancer: {redis: {service: {port: 7}}}                       | balancer.redis.service
          balancer: {redis: {sentinel: {masters: [a]}}}                 | balancer.redis.sentinel
          networkPolicy: {enabled: false, clients: [{podSelector: {}}]} | networkPolicy.clients
          backup: {targetClaim: disk}                                   | backup names a target
          serviceAccount: {create: false, annotations: {a: b}}          | serviceAccount.annotations
          balancer: {env: [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: $(URL)}]} | the chart cannot see the port
          """)
  void aValueWithoutEffectIsNamed(String values, String warning) throws IOException {
    assertThat(Chart.copy(directory).render(values)).contains("# warning: " + warning);
  }
}
