package dev.flotilla.system.deploy;

import static dev.flotilla.system.deploy.Manifests.containerOf;
import static dev.flotilla.system.deploy.Manifests.list;
import static dev.flotilla.system.deploy.Manifests.nameOf;
import static dev.flotilla.system.deploy.Manifests.podOf;
import static dev.flotilla.system.deploy.Manifests.texts;
import static dev.flotilla.system.deploy.Manifests.variable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.LintResult;
import com.marcnuri.helm.TemplateCommand;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.config.Tuning;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** The chart, linted and rendered by Helm itself, without a Kubernetes. */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
class HelmChartTest {
  private static final Path DEPLOY = Checkout.ROOT.resolve("deploy");
  private static final Path CHART = DEPLOY.resolve("helm/flotilla");
  private static final Path RULES = DEPLOY.resolve("prometheus/rules");
  private static final String DEFAULTS = "";

  @TempDir private Path directory;

  private Manifests render(String values) throws IOException {
    TemplateCommand command = new Helm(CHART).template().withName("flotilla").withNamespace("db");
    if (!values.isEmpty()) {
      command.withValuesFile(Files.writeString(directory.resolve("values.yaml"), values));
    }
    return Manifests.parse(command.call());
  }

  /** The cluster file as the nodes would read it. */
  private static ClusterConfig cluster(Manifests manifests) {
    JsonNode data = manifests.the("ConfigMap", "flotilla").path("data");
    return ClusterYaml.parse(
        "cluster.yaml",
        data.path("cluster.yaml").asString(""),
        Path.of("/etc/flotilla"),
        Overrides.none());
  }

  private static int seconds(JsonNode probe) {
    return probe.path("periodSeconds").asInt(10) * probe.path("failureThreshold").asInt(3);
  }

  @Test
  void theBalancersGetTheirVariables() throws IOException {
    JsonNode balancers =
        render("balancer: {env: [{name: OTEL_SERVICE_NAME, value: db}]}")
            .the("Deployment", "flotilla-balancer");

    assertThat(balancers.at("/spec/template/spec/containers/0/env").findValuesAsString("name"))
        .contains("FLOTILLA_LOG_LEVEL", "OTEL_SERVICE_NAME");
  }

  @Test
  void theChartLintsWithoutAComplaint() {
    LintResult result = new Helm(CHART).lint().strict().call();
    assertThat(result.isFailed()).as(String.join("\n", result.getMessages())).isFalse();
    assertThat(result.getMessages())
        .noneMatch(message -> message.contains("[WARNING]") || message.contains("[ERROR]"));
  }

  @Test
  void everyGroupHasAStatefulSetOfItsOwnThatKeepsItsVolumes() throws IOException {
    Manifests manifests = render(DEFAULTS);
    assertThat(manifests.ofKind("StatefulSet"))
        .extracting(Manifests::nameOf)
        .containsExactlyInAnyOrder("flotilla-g1", "flotilla-g2", "flotilla-g3");
    for (JsonNode set : manifests.ofKind("StatefulSet")) {
      JsonNode spec = set.path("spec");
      assertThat(spec.path("replicas").asInt(0)).isEqualTo(3);
      // The initial members bootstrap a group together, so none may wait for another to be ready.
      assertThat(spec.path("podManagementPolicy").asString("")).isEqualTo("Parallel");
      // With that policy, a rolling update deletes a pod while another one is down.
      assertThat(spec.path("updateStrategy").path("type").asString("")).isEqualTo("OnDelete");
      assertThat(texts(spec.path("persistentVolumeClaimRetentionPolicy")))
          .isEqualTo(Map.of("whenDeleted", "Retain", "whenScaled", "Retain"));
      assertThat(spec.path("volumeClaimTemplates").size()).isEqualTo(1);
      assertThat(texts(podOf(set).path("metadata").path("labels")))
          .containsAllEntriesOf(texts(spec.path("selector").path("matchLabels")));
      assertThat(podOf(set).path("spec").path("terminationGracePeriodSeconds").asInt(0))
          .isGreaterThanOrEqualTo(30);
    }
  }

  @Test
  void aGroupForEtcdsClientsOpensTheirPort() throws IOException {
    assertThat(cluster(render(DEFAULTS)).balancer().etcd()).isNull();
    Manifests manifests =
        render(
            "groups: [{name: g1, id: 1, founders: 3}, {name: etcd, id: 2, founders: 3, kind:"
                + " mvcc}]");
    ClusterConfig cluster = cluster(manifests);
    assertThat(cluster.groupNamed("etcd").kind()).isEqualTo(GroupKind.MVCC);
    assertThat(cluster.balancer().etcd())
        .extracting(endpoint -> endpoint.advertise().toString())
        .isEqualTo("flotilla-balancer.db.svc.cluster.local:2379");
    JsonNode ports = manifests.the("Service", "flotilla-balancer").path("spec").path("ports");
    assertThat(ports.path(1).path("port").asInt(0)).isEqualTo(2379);
    assertThat(manifests.the("NetworkPolicy", "flotilla-balancer").toString()).contains("2379");
  }

  @Test
  void membersOfAGroupShareNoMachine() throws IOException {
    for (JsonNode set : render(DEFAULTS).ofKind("StatefulSet")) {
      JsonNode terms =
          podOf(set)
              .path("spec")
              .path("affinity")
              .path("podAntiAffinity")
              .path("requiredDuringSchedulingIgnoredDuringExecution");
      assertThat(terms.size()).isEqualTo(1);
      assertThat(terms.path(0).path("topologyKey").asString(""))
          .isEqualTo("kubernetes.io/hostname");
      // Anti-affinity applies only within a group, so nine nodes fit on three machines.
      assertThat(texts(terms.path(0).path("labelSelector").path("matchLabels")))
          .isEqualTo(texts(set.path("spec").path("selector").path("matchLabels")));
    }
  }

  @Test
  void namesOfPodsThatAreNotReadyArePublished() throws IOException {
    Manifests manifests = render(DEFAULTS);
    for (JsonNode set : manifests.ofKind("StatefulSet")) {
      JsonNode service =
          manifests.the("Service", set.path("spec").path("serviceName").asString("")).path("spec");
      assertThat(service.path("clusterIP").asString("")).isEqualTo("None");
      assertThat(service.path("publishNotReadyAddresses").asBoolean(false)).isTrue();
      assertThat(texts(service.path("selector")))
          .isEqualTo(texts(set.path("spec").path("selector").path("matchLabels")));
    }
  }

  @Test
  void probesUseTheRightEndpointsAndLongStartupAndLivenessTimeouts() throws IOException {
    Manifests manifests = render(DEFAULTS);
    for (JsonNode set : manifests.ofKind("StatefulSet")) {
      JsonNode node = containerOf(set);
      for (String probe : List.of("startupProbe", "livenessProbe")) {
        assertThat(node.path(probe).path("httpGet").path("path").asString("")).isEqualTo("/livez");
      }
      assertThat(seconds(node.path("startupProbe"))).isEqualTo(600);
      assertThat(seconds(node.path("livenessProbe"))).isGreaterThanOrEqualTo(60);
      assertThat(node.path("readinessProbe").path("httpGet").path("path").asString(""))
          .isEqualTo("/readyz");
    }
    // A balancer's /readyz checks every group, so one unavailable group would block access to all.
    JsonNode balancer = containerOf(manifests.the("Deployment", "flotilla-balancer"));
    assertThat(balancer.path("readinessProbe").path("httpGet").path("path").asString(""))
        .isEqualTo("/reachz");
    assertThat(balancer.at("/livenessProbe/httpGet/path").asString("")).isEqualTo("/livez");
  }

  @Test
  void podsRunWithLeastPrivilege() throws IOException {
    List<JsonNode> workloads = render(DEFAULTS).workloads();
    assertThat(workloads).hasSize(4);
    for (JsonNode workload : workloads) {
      JsonNode pod = podOf(workload).path("spec");
      assertThat(pod.path("automountServiceAccountToken").asBoolean(true)).isFalse();
      // The FLOTILLA_ variables that Kubernetes injects for services would be mistaken for
      // settings.
      assertThat(pod.path("enableServiceLinks").asBoolean(true)).isFalse();
      assertThat(pod.path("securityContext").path("runAsNonRoot").asBoolean(false)).isTrue();
      assertThat(pod.path("securityContext").path("runAsUser").asInt(0)).isEqualTo(10_001);
      assertThat(pod.path("securityContext").path("seccompProfile").path("type").asString(""))
          .isEqualTo("RuntimeDefault");
      for (JsonNode container : pod.path("containers")) {
        JsonNode security = container.path("securityContext");
        assertThat(security.path("readOnlyRootFilesystem").asBoolean(false)).isTrue();
        assertThat(security.path("allowPrivilegeEscalation").asBoolean(true)).isFalse();
        assertThat(list(security.path("capabilities").path("drop"))).containsExactly("ALL");
        assertThat(container.path("resources").path("limits").path("memory").asString(""))
            .isNotEmpty();
      }
    }
    assertThat(
            render(DEFAULTS)
                .the("ServiceAccount", "flotilla")
                .path("automountServiceAccountToken")
                .asBoolean(true))
        .isFalse();
  }

  @Test
  void theClusterFileNamesEachPodByItsOwnName() throws IOException {
    Manifests manifests = render(DEFAULTS);
    ClusterConfig cluster = cluster(manifests);
    assertThat(cluster.clusterId()).isEqualTo("flotilla-db");
    assertThat(cluster.bootstrap()).isFalse();
    assertThat(cluster.groups())
        .extracting(ClusterConfig.Group::name)
        .containsExactly("g1", "g2", "g3", "meta");
    assertThat(cluster.groups().getFirst().nodes()).containsExactly(101, 102, 103);
    Map<Integer, String> expected = new TreeMap<>();
    for (JsonNode set : manifests.ofKind("StatefulSet")) {
      // Derive the node id from the pod's ordinal, as the start script does.
      int base = Integer.parseInt(variable(containerOf(set), "NODE_NUMBER_BASE"));
      for (int ordinal = 0; ordinal < set.path("spec").path("replicas").asInt(0); ordinal++) {
        expected.put(
            base + 1 + ordinal,
            "%1$s-%2$d.%1$s.db.svc.cluster.local:7001".formatted(nameOf(set), ordinal));
      }
    }
    assertThat(cluster.grpcAddresses()).isEqualTo(expected);
    assertThat(cluster.nodes())
        .allMatch(node -> node.name().equals("n" + node.id()))
        .allMatch(node -> node.grpc().listen().isWildcard());
    assertThat(cluster.balancer().advertise().host())
        .isEqualTo("flotilla-balancer.db.svc.cluster.local");
  }

  @Test
  void aGroupMayHaveFiveFounders() throws IOException {
    Manifests manifests = render("groups: [{name: g1, id: 1, founders: 5}]");
    assertThat(manifests.ofKind("StatefulSet")).hasSize(1);
    assertThat(manifests.the("StatefulSet", "flotilla-g1").path("spec").path("replicas").asInt(0))
        .isEqualTo(5);
    assertThat(cluster(manifests).groups().getFirst().nodes())
        .containsExactly(101, 102, 103, 104, 105);
  }

  @Test
  void joinersJoinTheGroupAndAreNotFounders() throws IOException {
    Manifests manifests = render("groups: [{name: g7, id: 7, founders: 3, joiners: 2}]");
    assertThat(manifests.the("StatefulSet", "flotilla-g7").path("spec").path("replicas").asInt(0))
        .isEqualTo(5);
    ClusterConfig cluster = cluster(manifests);
    assertThat(cluster.groups().getFirst().nodes()).containsExactly(701, 702, 703);
    assertThat(cluster.node(703).joins()).isEmpty();
    assertThat(cluster.node(704).joins()).containsExactly(7);
    assertThat(cluster.node(705).joins()).containsExactly(7);
  }

  @Test
  void settingsReachTheClusterFileAndRestartTheirReaders() throws IOException {
    Manifests before = render(DEFAULTS);
    Manifests after =
        render(
            """
            timings: {heartbeat: 100ms, election-timeout-min: 1s, election-timeout-max: 2s}
            limits: {wal-bytes: 512MiB, compact-entries: 1000000}
            reads: {lease: true}
            """);
    Tuning tuning = cluster(after).tuning();
    assertThat(tuning.raft().heartbeatNanos()).isEqualTo(Duration.ofMillis(100).toNanos());
    for (int i = 0; i < before.workloads().size(); i++) {
      assertThat(settings(after.workloads().get(i)))
          .isNotEmpty()
          .isNotEqualTo(settings(before.workloads().get(i)));
    }
  }

  private static String settings(JsonNode workload) {
    return podOf(workload)
        .path("metadata")
        .path("annotations")
        .path("flotilla.dev/settings")
        .asString("");
  }

  @Test
  void anIpv6ListenAddressAppliesToEveryNode() throws IOException {
    ClusterConfig cluster = cluster(render("listen: \"::\""));
    assertThat(cluster.nodes())
        .allMatch(node -> node.grpc().listen().toString().equals("[::]:7001"));
  }

  @Test
  void theChartIsSecureUnlessToldOtherwise() throws IOException {
    Manifests manifests = render(DEFAULTS);
    assertThat(cluster(manifests).security().tls()).isNotNull();
    assertThat(manifests.workloads())
        .allMatch(workload -> workload.toString().contains("\"name\":\"flotilla-tls\""));
    assertThat(cluster(render("tls: {insecure: true}")).isInsecure()).isTrue();
  }

  @Test
  void withoutTlsEveryPodMayHaveTheClustersSecret() throws IOException {
    assertThat(
            render("{tls: {insecure: true}, backup: {enabled: true, targetClaim: disk}}")
                .workloads())
        .isNotEmpty()
        .allSatisfy(workload ->
            assertThat(workload.toString())
                .contains(
                    "\"FLOTILLA_SECRET_FILE\",\"value\":\"/etc/flotilla-secret/cluster.secret\"",
                    "\"mountPath\":\"/etc/flotilla-secret\"",
                    "\"secretName\":\"flotilla-secret\",\"optional\":true"));
    assertThat(render(DEFAULTS).workloads().toString()).doesNotContain("flotilla-secret");
  }

  @Test
  void aSecretWithCertificatesTurnsTlsOnEverywhere() throws IOException {
    Manifests manifests =
        render("{tls: {secret: certs}, metrics: {serviceMonitor: {enabled: true}}}");
    ClusterConfig.Tls tls = cluster(manifests).security().tls();
    assertThat(tls).isNotNull();
    assertThat(tls.files("n101").key()).isEqualTo(Path.of("/etc/flotilla-tls/n101.key"));
    for (JsonNode workload : manifests.workloads()) {
      assertThat(workload.toString())
          .contains("\"name\":\"certs\"")
          .contains("\"mountPath\":\"/etc/flotilla-tls\"");
    }
    assertThat(manifests.ofKind("ServiceMonitor"))
        .allMatch(monitor -> monitor.toString().contains("\"scheme\":\"https\""));
  }

  @Test
  void tls12IsPermittedOnlyOnRequest() throws IOException {
    for (String source : List.of("secret: certs", "certManager: true")) {
      ClusterConfig.Tls usual = cluster(render("tls: {" + source + "}")).security().tls();
      ClusterConfig.Tls lowered =
          cluster(render("tls: {minVersion: 1.2, " + source + "}")).security().tls();
      assertThat(usual.minVersion()).isNull();
      assertThat(lowered.minVersion()).isEqualTo(ClusterConfig.TlsVersion.TLS_1_2);
      assertThat(lowered.authorities()).isEqualTo(usual.authorities());
    }
  }

  @Test
  void certManagerMakesTheCertificatesThatTheClusterFileNames() throws IOException {
    Manifests manifests =
        render("{tls: {certManager: true}, metrics: {serviceMonitor: {enabled: true}}}");
    ClusterConfig config = cluster(manifests);
    ClusterConfig.Tls tls = config.security().tls();
    assertThat(tls).isNotNull();
    assertThat(tls.files("n101").certificate()).isEqualTo(Path.of("/etc/flotilla-tls/tls.crt"));
    String certificates = manifests.ofKind("Certificate").toString();
    for (ClusterConfig.Node node : config.nodes()) {
      assertThat(certificates)
          .contains(CertificateIdentity.node(config.clusterId(), node.id()).toString())
          .contains(node.grpc().advertise().host());
    }
    assertThat(certificates).contains(config.balancer().advertise().host());
    for (JsonNode set : manifests.ofKind("StatefulSet")) {
      assertThat(set.toString()).contains("-node-tls\"");
    }
    assertThatThrownBy(() -> render("tls: {certManager: true, secret: s}"))
        .hasMessageContaining("not both");
  }

  @Test
  void noMonitoringResourcesAreRenderedByDefault() throws IOException {
    assertThat(render(DEFAULTS).all())
        .noneMatch(document -> document.path("apiVersion").asString("").startsWith("monitoring."));
  }

  @Test
  void monitoringScrapesByTheNamesTheRulesKnow() throws IOException {
    Manifests manifests =
        render(
            """
            metrics:
              serviceMonitor: {enabled: true, labels: {release: prometheus}}
              prometheusRule: {enabled: true}
            """);
    Set<String> jobs = new TreeSet<>();
    for (JsonNode monitor : manifests.ofKind("ServiceMonitor")) {
      assertThat(monitor.path("metadata").path("labels").path("release").asString(""))
          .isEqualTo("prometheus");
      JsonNode endpoint = monitor.path("spec").path("endpoints").path(0);
      assertThat(endpoint.path("path").asString("")).isEqualTo("/metrics");
      JsonNode relabeling = endpoint.path("relabelings").path(0);
      assertThat(relabeling.path("targetLabel").asString("")).isEqualTo("job");
      jobs.add(relabeling.path("replacement").asString(""));
      Map<String, String> wanted = texts(monitor.path("spec").path("selector").path("matchLabels"));
      assertThat(manifests.ofKind("Service"))
          .anyMatch(service ->
              texts(service.path("metadata").path("labels"))
                  .entrySet()
                  .containsAll(wanted.entrySet()));
    }
    assertThat(jobs).containsExactly("flotilla-balancer", "flotilla-node");
    for (Path rules : rules(RULES)) {
      JsonNode expected = Manifests.parse(Files.readString(rules)).all().getFirst();
      assertThat(manifests.ofKind("PrometheusRule"))
          .as(rules.toString())
          .anyMatch(rule -> rule.path("spec").equals(expected));
    }
  }

  @Test
  void theChartCarriesTheRulesAsTheyAre() throws IOException {
    List<Path> rules = rules(RULES);
    assertThat(rules).isNotEmpty();
    assertThat(rules(CHART.resolve("files")))
        .extracting(path -> path.getFileName().toString())
        .containsExactlyElementsOf(
            rules.stream().map(path -> path.getFileName().toString()).toList());
    for (Path original : rules) {
      assertThat(CHART.resolve("files").resolve(original.getFileName()))
          .as("deploy/helm/sync-rules.sh copies them")
          .hasSameTextualContentAs(original);
    }
  }

  private static List<Path> rules(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(path -> path.toString().endsWith(".yml")).sorted().toList();
    }
  }

  @Test
  void withoutClientsOnlyPodsOfTheNamespaceConnect() throws IOException {
    for (JsonNode policy : render(DEFAULTS).ofKind("NetworkPolicy")) {
      for (JsonNode rule : policy.path("spec").path("ingress")) {
        assertThat(rule.path("from")).isNotEmpty().allMatch(peer -> peer.has("podSelector"));
      }
    }
  }

  @Test
  void aLoadBalancerNeedsNamedClients() {
    assertThatThrownBy(() -> render("balancer: {service: {type: LoadBalancer}}"))
        .hasMessageContaining("networkPolicy.clients: name who may connect from outside");
  }

  @Test
  void theNetworkPolicyAdmitsTheConfiguredClients() throws IOException {
    assertThat(render("networkPolicy: {enabled: false}").ofKind("NetworkPolicy")).isEmpty();
    Manifests manifests =
        render(
            """
            balancer: {service: {type: LoadBalancer}}
            networkPolicy: {clients: [{podSelector: {matchLabels: {app: shop}}}]}
            """);
    JsonNode ingress =
        manifests.the("NetworkPolicy", "flotilla-balancer").path("spec").path("ingress");
    JsonNode client = ingress.path(0).path("from").path(0).path("podSelector");
    assertThat(texts(client.path("matchLabels"))).isEqualTo(Map.of("app", "shop"));
    assertThat(manifests.the("NetworkPolicy", "flotilla-node").path("spec").path("ingress").size())
        .isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replicas: 5",
        "node: {replicas: 5}",
        "groups: []",
        "groups: [{name: g1, id: 1, founders: 4}]",
        "groups: [{name: g1, id: 0, founders: 3}]",
        "groups: [{name: G1, id: 1, founders: 3}]",
        "groups: [{name: g1, id: 1}]",
        "bootstrap: true",
        "timings: {hartbeat: 50ms}",
        "timings: {heartbeat: 50}",
        "limits: {wal-bytes: 268435456}",
        "persistence: {enabled: false}",
        "persistence: {accessMode: ReadWriteMany}",
        "node: {terminationGracePeriodSeconds: 1}",
        "security: {uid: 0}",
        "image: {digest: abc}",
        "listen: 10.0.0.1"
      })
  void theSchemaRejectsInvalidValues(String values) {
    assertThatThrownBy(() -> render(values)).hasMessageContaining("specifications of the schema");
  }

  @Test
  void groupsDoNotShareAnIdOrAName() {
    String twins = "groups: [{name: g1, id: 1, founders: 3}, {name: %s, id: %d, founders: 3}]";
    assertThatThrownBy(() -> render(twins.formatted("g2", 1)))
        .hasMessageContaining("two groups or pools have the id 1");
    assertThatThrownBy(() -> render(twins.formatted("g1", 2)))
        .hasMessageContaining("two groups or pools are called g1");
  }

  @Test
  void aPodGetsOnlyItsOwnKeysFromTheSecret() throws IOException {
    Manifests manifests =
        render("{backup: {enabled: true, targetClaim: t}, restore: {enabled: true}}");

    assertThat(keysOf(manifests.the("StatefulSet", "flotilla-g1")))
        .containsExactly("n101.key", "n102.key", "n103.key");
    assertThat(keysOf(manifests.the("Deployment", "flotilla-balancer")))
        .containsExactly("balancer.key");
    assertThat(keysOf(manifests.the("Deployment", "flotilla-backup")))
        .containsExactly("backup.key");
    assertThat(manifests.ofKind("Job"))
        .singleElement()
        .satisfies(job -> assertThat(keysOf(job)).containsExactly("balancer.key"));
  }

  private static List<String> keysOf(JsonNode workload) {
    JsonNode volumes = workload.at("/spec/template/spec/volumes");
    assertThat(volumes.findValues("secret")).allMatch(secret -> secret.has("items"));
    assertThat(volumes.findValuesAsString("key")).contains("ca.crt", "ca.crl");
    return volumes.findValuesAsString("key").stream().filter(key -> key.endsWith(".key")).toList();
  }

  @Test
  void aBackupWithoutAKeyHasNoEmptyVariableForIt() throws IOException {
    assertThat(render("backup: {enabled: true, targetClaim: t}").workloads())
        .noneMatch(workload -> workload.toString().contains("FLOTILLA_BACKUP_KEY"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "networkPolicy: {enabled: }                         | networkPolicy.enabled",
        "backup: {enabled: true, targetClaim: t, keep: 6m} | minutes or months"
      })
  void anUnclearValueIsRefused(String values, String why) {
    assertThatThrownBy(() -> render(values)).hasMessageContaining(why);
  }
}
