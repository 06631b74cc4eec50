package dev.flotilla.system.deploy;

import static dev.flotilla.system.deploy.Manifests.list;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The Compose file and its cluster file agree with each other and with Prometheus' targets. */
class ComposeFileTest {
  private static final Path DEPLOY = Checkout.ROOT.resolve("deploy");
  private static final Path COMPOSE = DEPLOY.resolve("compose");

  private static JsonNode read(Path file) throws IOException {
    return Manifests.parse(Files.readString(file)).all().getFirst();
  }

  private static ClusterConfig cluster() {
    return ClusterYaml.read(COMPOSE.resolve("config/cluster.yaml"), Overrides.none());
  }

  private static Map<String, JsonNode> services() throws IOException {
    Map<String, JsonNode> services = new TreeMap<>();
    read(COMPOSE.resolve("compose.yaml"))
        .path("services")
        .properties()
        .forEach(service -> services.put(service.getKey(), service.getValue()));
    return services;
  }

  @Test
  void everyNodeOfTheClusterFileIsAContainerOfThatName() throws IOException {
    ClusterConfig cluster = cluster();
    assertThat(cluster.bootstrap()).isFalse();
    assertThat(cluster.groups())
        .extracting(ClusterConfig.Group::name)
        .containsExactly("g1", "g2", "g3", "etcd", "meta");
    assertThat(cluster.groups()).allMatch(group -> group.nodes().size() == 3);
    assertThat(cluster.nodes()).hasSize(9);
    Map<String, JsonNode> services = services();
    Set<String> volumes = new TreeSet<>();
    for (ClusterConfig.Node node : cluster.nodes()) {
      assertThat(node.grpc().advertise().host()).isEqualTo(node.name());
      JsonNode service = services.get(node.name());
      assertThat(list(service.path("command"))).containsSequence("node", "--cluster");
      assertThat(list(service.path("command"))).endsWith("--name", node.name());
      assertThat(list(service.path("volumes"))).contains("./config:/etc/flotilla:ro");
      volumes.add(service.path("volumes").path(0).asString(""));
    }
    // Each node needs a separate data volume.
    assertThat(volumes).hasSize(9).allMatch(volume -> volume.endsWith(":/var/lib/flotilla"));
    assertThat(cluster.balancer().advertise().host()).isEqualTo("balancer");
  }

  @Test
  void eachServerHasOnlyTheKeysOfItsRole() throws IOException {
    String mount = ":" + cluster().security().tls().directory() + ":ro";
    services()
        .forEach((name, service) -> {
          List<String> volumes = list(service.path("volumes"));
          String role = name.replaceAll("^n[0-9]+$", "node").replace("restore", "balancer");
          assertThat(volumes.stream().filter(volume -> volume.endsWith(mount)))
              .as(name)
              .isEqualTo(
                  role.matches("node|balancer|backup")
                      ? List.of(role + "-tls" + mount)
                      : List.of());
          assertThat(volumes.stream().anyMatch(volume -> volume.startsWith("admin:")))
              .as(name)
              .isEqualTo(name.equals("admin"));
        });
  }

  @Test
  void onlyTheRedisOverrideFileOpensTheRedisPort() throws IOException {
    assertThat(cluster().balancer().redis()).isNull();
    assertThat(services().get("balancer").toString()).doesNotContain("6379");

    JsonNode added = read(COMPOSE.resolve("compose.redis.yaml")).path("services");
    assertThat(added.propertyNames()).containsExactly("balancer");
    Overrides variables =
        Overrides.of(List.of(), Manifests.texts(added.path("balancer").path("environment")));
    ClusterConfig.Endpoint redis =
        ClusterYaml.read(COMPOSE.resolve("config/cluster.yaml"), variables).balancer().redis();
    assertThat(variables.unusedVariables()).isEmpty();
    assertThat(redis.listen()).hasToString("0.0.0.0:6379");
    assertThat(redis.advertise()).hasToString("balancer:6379");
    assertThat(list(added.path("balancer").path("ports")))
        .containsExactly("${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_REDIS_PORT:-6379}:6379");
  }

  @Test
  void onlyTheRedisStaleOverrideFileOpensThePortForStaleReads() throws IOException {
    assertThat(cluster().balancer().redisStale()).isNull();

    JsonNode added = read(COMPOSE.resolve("compose.redis-stale.yaml")).at("/services/balancer");
    Overrides variables = Overrides.of(List.of(), Manifests.texts(added.path("environment")));
    ClusterConfig opened = ClusterYaml.read(COMPOSE.resolve("config/cluster.yaml"), variables);
    assertThat(variables.unusedVariables()).isEmpty();
    assertThat(opened.redisPorts()).containsOnlyKeys("balancer.redis-stale");
    assertThat(opened.balancer().redisStale().listen()).hasToString("0.0.0.0:6380");
    assertThat(list(added.path("ports")))
        .containsExactly("${FLOTILLA_PUBLISH:-127.0.0.1}:${FLOTILLA_REDIS_STALE_PORT:-6380}:6380");
  }

  @Test
  void everyServiceRunsWithLeastPrivilege() throws IOException {
    services()
        .forEach((name, service) -> {
          assertThat(service.path("read_only").asBoolean(false)).as(name).isTrue();
          assertThat(list(service.path("cap_drop"))).as(name).containsExactly("ALL");
          assertThat(list(service.path("security_opt")))
              .as(name)
              .containsExactly("no-new-privileges:true");
          assertThat(service.path("mem_limit").asString("")).as(name).isNotEmpty();
          assertThat(list(service.path("ports")))
              .as(name)
              .allMatch(port ->
                  port.startsWith("127.0.0.1:")
                      || port.startsWith("${FLOTILLA_PUBLISH:-127.0.0.1}:"));
        });
  }

  @Test
  void onlyBalancerOperatorBackupAndPrometheusReachNodes() throws IOException {
    assertThat(
            read(COMPOSE.resolve("compose.yaml"))
                .path("networks")
                .path("nodes")
                .path("internal")
                .asBoolean(false))
        .isTrue();
    Set<String> nodes = new TreeSet<>(Set.of("admin", "n10"));
    cluster().nodes().forEach(node -> nodes.add(node.name()));
    services()
        .forEach((name, service) ->
            assertThat(list(service.path("networks")))
                .as(name)
                .isEqualTo(
                    nodes.contains(name)
                        ? List.of("nodes")
                        : name.equals("grafana") ? List.of() : List.of("nodes", "default")));
  }

  @Test
  void nodesAreGivenTimeToTransferLeadership() throws IOException {
    for (ClusterConfig.Node node : cluster().nodes()) {
      JsonNode service = services().get(node.name());
      assertThat(service.path("stop_grace_period").asString("")).isEqualTo("30s");
      assertThat(service.path("restart").asString("")).isEqualTo("unless-stopped");
      // Nodes use the image's health check, which tests liveness.
      assertThat(service.has("healthcheck")).isFalse();
      // Native libraries are unpacked into /tmp, and Docker mounts a tmpfs noexec by default.
      assertThat(list(service.path("tmpfs"))).anyMatch(mount -> mount.startsWith("/tmp:rw,exec"));
    }
  }

  @Test
  void optionalServicesAreProfilesAndTheirFilesAreThere() throws IOException {
    Map<String, JsonNode> services = services();
    services.forEach((name, service) ->
        assertThat(list(service.path("profiles")))
            .as(name)
            .isEqualTo(
                Set.of("prometheus", "grafana").contains(name)
                    ? List.of("observability")
                    : Map.of(
                            "n10",
                            List.of("grow"),
                            "backup",
                            List.of("backup"),
                            "restore",
                            List.of("restore"))
                        .getOrDefault(name, List.of())));
    for (String name : List.of("prometheus", "grafana")) {
      List<String> mounted =
          list(services.get(name).path("volumes")).stream()
              .filter(volume -> volume.startsWith("../"))
              .toList();
      assertThat(mounted).hasSize(2);
      assertThat(mounted).allMatch(volume -> Files.exists(COMPOSE.resolve(volume.split(":")[0])));
    }
  }

  @Test
  void aRestoreHasTheBackupsTargetAndAVolumeOfItsOwn() throws IOException {
    JsonNode backup = services().get("backup");
    JsonNode restore = services().get("restore");

    assertThat(restore.path("entrypoint").asString(""))
        .contains(" restore ${BACKUP_TARGET:-/var/backups/flotilla} ")
        .contains("--work-dir /var/lib/flotilla");
    assertThat(list(restore.path("volumes")))
        .contains("restore:/var/lib/flotilla", "backups:/var/backups/flotilla:ro");
    assertThat(Manifests.texts(restore.path("environment")))
        .containsAllEntriesOf(Manifests.texts(backup.path("environment")))
        .containsEntry("FLOTILLA_TLS_KEY", "/etc/flotilla-tls/balancer.key");
    assertThat(restore.path("restart").asString("")).isEqualTo("no");
  }

  @Test
  void grafanaLooksForDashboardsWhereTheyAreMounted() throws IOException {
    List<String> mounts = list(services().get("grafana").path("volumes"));
    List<Path> providers;
    try (Stream<Path> files = Files.list(DEPLOY.resolve("grafana/provisioning/dashboards"))) {
      providers = files.toList();
    }
    assertThat(providers).isNotEmpty();
    for (Path provider : providers) {
      for (JsonNode each : read(provider).path("providers")) {
        String folder = each.path("options").path("path").asString("");
        assertThat(mounts).contains("../grafana/dashboards:" + folder + ":ro");
      }
    }
  }

  @Test
  void prometheusScrapesEveryContainer() throws IOException {
    List<String> targets = new ArrayList<>();
    for (JsonNode job : read(DEPLOY.resolve("prometheus/prometheus.yml")).path("scrape_configs")) {
      for (JsonNode group : job.path("static_configs")) {
        targets.addAll(list(group.path("targets")));
      }
    }
    ClusterConfig cluster = cluster();
    List<String> expected = new ArrayList<>();
    cluster.nodes().forEach(node -> expected.add(node.http().advertise().toString()));
    expected.add(cluster.balancer().advertise().toString());
    assertThat(targets).containsExactlyInAnyOrderElementsOf(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "db.example"})
  void theSentinelFileAddsThreeBalancersThatAdvertiseWhatClientsReach(String host)
      throws IOException {
    assertThat(cluster().balancer().redisSentinel()).isNull();
    String text =
        Files.readString(COMPOSE.resolve("compose.redis-sentinel.yaml"))
            .replaceAll("\\$\\{SENTINEL_HOST:-(\\w*)}", host.isEmpty() ? "$1" : host)
            .replaceAll("\\$\\{SENTINEL_\\w+:-(\\w*)}", "$1");
    JsonNode added = Manifests.parse(text).all().getFirst().path("services");
    List<String> published = new ArrayList<>();
    List<String> scraped = new ArrayList<>();

    for (String name :
        added.at("/admin/environment/SENTINEL_BALANCERS").asString().split(" ", -1)) {
      JsonNode service = added.path(name);
      Overrides variables = Overrides.of(List.of(), Manifests.texts(service.path("environment")));
      ClusterConfig.Balancer balancer =
          ClusterYaml.read(COMPOSE.resolve("config/cluster.yaml"), variables).balancer();
      assertThat(variables.unusedVariables()).isEmpty();
      assertThat(balancer.sentinelAnonymous()).isFalse();
      assertThat(list(service.path("command"))).startsWith("balancer", name);
      assertThat(sharedSettings(service)).isEqualTo(sharedSettings(services().get("balancer")));
      for (ClusterConfig.Endpoint endpoint : List.of(balancer.redis(), balancer.redisSentinel())) {
        int port = endpoint.listen().port();
        assertThat(endpoint.advertise()).hasToString((host.isEmpty() ? name : host) + ":" + port);
        assertThat(list(service.path("ports")))
            .contains("${FLOTILLA_PUBLISH:-127.0.0.1}:" + port + ":" + port);
      }
      published.addAll(list(service.path("ports")));
      scraped.add(balancer.advertise().toString());
    }

    assertThat(published).hasSize(6).doesNotHaveDuplicates();
    assertThat(list(read(COMPOSE.resolve("config/sentinel-targets.yml")).at("/0/targets")))
        .isEqualTo(scraped);
  }

  private static JsonNode sharedSettings(JsonNode service) {
    return ((ObjectNode) service.deepCopy())
        .remove(List.of("command", "environment", "ports", "volumes"));
  }
}
