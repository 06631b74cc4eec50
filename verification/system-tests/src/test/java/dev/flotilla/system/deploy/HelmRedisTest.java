package dev.flotilla.system.deploy;

import static dev.flotilla.system.deploy.Manifests.containerOf;
import static dev.flotilla.system.deploy.Manifests.list;
import static dev.flotilla.system.deploy.Manifests.podOf;
import static dev.flotilla.system.deploy.Manifests.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.certs.CertificateNames;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The chart's port and Service for Redis's clients. */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
final class HelmRedisTest {
  @TempDir private Path directory;

  private Manifests render(String values) throws IOException {
    return Manifests.parse(Chart.copy(directory).render(values));
  }

  private static ClusterConfig cluster(Manifests manifests) {
    String file =
        manifests.the("ConfigMap", "flotilla").path("data").path("cluster.yaml").asString("");
    return ClusterYaml.parse("cluster.yaml", file, Path.of("/etc/flotilla"), Overrides.none());
  }

  @Test
  void thePortIsClosedUnlessItIsAskedFor() throws IOException {
    assertThat(render("{}").all().toString())
        .doesNotContain("6379", "6380", "flotilla-redis", "event-loops");
  }

  @Test
  void theServiceLeadsToTheBalancersAndTheirCertificateHasItsNames() throws IOException {
    Manifests manifests =
        render(
            """
            tls: {certManager: true}
            limits: {redis-connections: 50000}
            balancer: {redis: {enabled: true, service: {port: 6380}}}
            """);
    ClusterConfig cluster = cluster(manifests);
    assertThat(cluster.balancer().redis().listen()).hasToString("0.0.0.0:6379");
    assertThat(cluster.balancer().redis().advertise())
        .hasToString("flotilla-redis.db.svc.cluster.local:6380");

    JsonNode service = manifests.the("Service", "flotilla-redis").path("spec");
    JsonNode balancers = manifests.the("Deployment", "flotilla-balancer");
    assertThat(texts(service.path("selector")))
        .isEqualTo(texts(podOf(balancers).path("metadata").path("labels")));
    assertThat(service.path("ports"))
        .hasToString("[{\"name\":\"redis\",\"port\":6380,\"targetPort\":\"redis\"}]");
    assertThat(containerOf(balancers).path("ports").toString())
        .contains("{\"name\":\"redis\",\"containerPort\":6379}");
    JsonNode ingress =
        manifests.the("NetworkPolicy", "flotilla-balancer").path("spec").path("ingress");
    assertThat(ingress.path(0).toString()).as("for clients").contains("6379");
    assertThat(ingress.path(1).toString()).as("for Prometheus").doesNotContain("6379");

    List<String> names =
        List.of("flotilla-redis", "flotilla-redis.db", "flotilla-redis.db.svc.cluster.local");
    JsonNode certificate = manifests.the("Certificate", "flotilla-balancer");
    assertThat(list(certificate.path("spec").path("dnsNames"))).containsAll(names);
    assertThat(CertificateNames.of(cluster, "balancer").addresses()).containsAll(names);
  }

  @Test
  void aServiceForOutsidersNeedsTheirAddresses() {
    assertThatThrownBy(
            () -> render("balancer: {redis: {enabled: true, service: {type: LoadBalancer}}}"))
        .hasMessageContaining("networkPolicy.clients");
  }

  @Test
  void theServiceTakesNoGroupsName() {
    assertThatThrownBy(() ->
            render(
                "{groups: [{name: redis, id: 1, founders: 3}], balancer: {redis: {enabled: true}}}"))
        .hasMessageContaining("a group or pool named redis");
  }

  @Test
  void thePortForStaleReadsJoinsTheService() throws IOException {
    Manifests manifests =
        render(
            "balancer: {eventLoops: 3, redis: {enabled: true, stale: {enabled: true, port: 7}}}");
    ClusterConfig.Balancer balancer = cluster(manifests).balancer();
    assertThat(balancer.eventLoops()).isEqualTo(3);
    assertThat(balancer.redisStale().listen()).hasToString("0.0.0.0:6380");
    assertThat(balancer.redisStale().advertise())
        .hasToString("flotilla-redis.db.svc.cluster.local:7");
    assertThat(manifests.the("Service", "flotilla-redis").at("/spec/ports/1"))
        .hasToString("{\"name\":\"redis-stale\",\"port\":7,\"targetPort\":\"redis-stale\"}");
    assertThat(containerOf(manifests.the("Deployment", "flotilla-balancer")).toString())
        .contains("{\"name\":\"redis-stale\",\"containerPort\":6380}");
    assertThat(manifests.the("NetworkPolicy", "flotilla-balancer").at("/spec/ingress/0").toString())
        .contains("6380");
  }

  @Test
  void thePortForStaleReadsNeedsTheService() {
    assertThatThrownBy(() -> render("balancer: {redis: {stale: {enabled: true}}}"))
        .hasMessageContaining("balancer.redis.enabled");
  }

  @Test
  void thePortForStaleReadsNeedsItsOwnNumber() {
    assertThatThrownBy(
            () -> render("balancer: {redis: {enabled: true, stale: {enabled: true, port: 6379}}}"))
        .hasMessageContaining("must differ");
  }

  @ParameterizedTest
  @CsvSource({"'', flotilla-redis.db.svc.cluster.local", "redis.example.com, redis.example.com"})
  void theSentinelPortAdvertisesTheServiceUnderANameOfTheCertificate(String host, String advertised)
      throws IOException {
    Manifests manifests =
        render(
            """
            tls: {certManager: true}
            balancer: {redis: {enabled: true, sentinel: {enabled: true, port: 7, masters: [a, b], host: "%s"}}}
            """
                .formatted(host));
    JsonNode container = containerOf(manifests.the("Deployment", "flotilla-balancer"));
    Overrides variables =
        Overrides.of(
            List.of(),
            container
                .path("env")
                .valueStream()
                .collect(
                    Collectors.toMap(
                        each -> each.path("name").asString(),
                        each -> each.path("value").asString())));
    String file = manifests.the("ConfigMap", "flotilla").at("/data/cluster.yaml").asString();

    ClusterConfig.Balancer balancer =
        ClusterYaml.parse("cluster.yaml", file, directory, variables).balancer();
    assertThat(variables.unusedVariables()).isEmpty();
    assertThat(file).as("nodes of release 0.5 read it").doesNotContain("sentinel");
    assertThat(balancer.redis().advertise()).hasToString(advertised + ":6379");
    assertThat(balancer.redisSentinel().advertise()).hasToString(advertised + ":7");
    assertThat(balancer.redisSentinel().listen()).hasToString("0.0.0.0:26379");
    assertThat(balancer.sentinelMasters()).containsExactly("a", "b");
    assertThat(balancer.sentinelAnonymous()).isFalse();
    assertThat(list(manifests.the("Certificate", "flotilla-balancer").at("/spec/dnsNames")))
        .contains(advertised);
    assertThat(CertificateNames.of(cluster(manifests), "balancer").addresses())
        .contains(advertised);
    assertThat(manifests.the("Service", "flotilla-redis").at("/spec/ports/1"))
        .hasToString("{\"name\":\"redis-sentinel\",\"port\":7,\"targetPort\":\"redis-sentinel\"}");
    assertThat(container.toString())
        .contains("{\"name\":\"redis-sentinel\",\"containerPort\":26379}");
    assertThat(manifests.the("NetworkPolicy", "flotilla-balancer").at("/spec/ingress/0").toString())
        .contains("26379");
  }

  @Test
  void theSentinelPortNeedsToBeAskedForWithTheServiceAndItsOwnNumber() throws IOException {
    assertThat(render("balancer: {redis: {enabled: true}}").all().toString())
        .doesNotContain("26379", "SENTINEL");
    assertThatThrownBy(() -> render("balancer: {redis: {sentinel: {enabled: true}}}"))
        .hasMessageContaining("balancer.redis.enabled");
    assertThatThrownBy(() ->
            render("balancer: {redis: {enabled: true, sentinel: {enabled: true, port: 6379}}}"))
        .hasMessageContaining("must differ");
  }
}
