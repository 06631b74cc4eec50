package dev.flotilla.system.deploy;

import static dev.flotilla.system.deploy.Manifests.containerOf;
import static dev.flotilla.system.deploy.Manifests.podOf;
import static dev.flotilla.system.deploy.Manifests.texts;
import static dev.flotilla.system.deploy.Manifests.variable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.cluster.JoiningNode;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import picocli.CommandLine.ParseResult;
import tools.jackson.databind.JsonNode;

/** Tests operations on an installed Helm chart, without a Kubernetes cluster. */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
class HelmOperationsTest {
  private static final Path HELM = Checkout.ROOT.resolve("deploy/helm");
  private static final String POOL = "pools: [{name: a, id: 11, zone: west-a, nodes: %d}]\n";

  @TempDir private Path directory;

  private Manifests render(String values) throws IOException {
    return Manifests.parse(Chart.copy(directory).render(values));
  }

  /**
   * Renders the chart with an extra template, to expose output that Helm does not otherwise print.
   */
  private String renderWith(String template, String values) throws IOException {
    return Chart.copy(directory).with("templates/extra.yaml", template).render(values);
  }

  private static ClusterConfig cluster(Manifests manifests) {
    String text =
        manifests.the("ConfigMap", "flotilla").path("data").path("cluster.yaml").asString("");
    return ClusterYaml.parse("cluster.yaml", text, Path.of("/etc/flotilla"), Overrides.none());
  }

  @Test
  void automaticCompactionCanBeSet() throws IOException {
    ClusterConfig config = cluster(render("limits: {history-revisions: 2000000}"));
    assertThat(config.tuning().limits().historyRevisions()).isEqualTo(2_000_000);
  }

  @Test
  void theBackupServiceHasItsCertificateItsSecretsAndValidArguments() throws IOException {
    Manifests manifests =
        render(
            """
            tls: {certManager: true}
            backup: {enabled: true, target: "s3://b/p", keySecret: k, s3: {region: west, secret: s}}
            """);
    assertThat(
            manifests
                .the("Certificate", "flotilla-backup")
                .path("spec")
                .path("uris")
                .path(0)
                .asString(""))
        .endsWith("/backup/backup");
    JsonNode service = manifests.the("Deployment", "flotilla-backup");
    assertThat(podOf(service).path("spec").path("volumes").findValuesAsString("secretName"))
        .containsExactly("flotilla-backup-tls", "k");
    JsonNode container = containerOf(service);
    assertThat(variable(container, "FLOTILLA_BACKUP_KEY")).isEqualTo("/etc/flotilla-backup/key");
    assertThat(variable(container, "AWS_REGION")).isEqualTo("west");
    String[] arguments = Manifests.list(container.path("args")).toArray(String[]::new);
    assertThat(
            CommandTree.of(new CommandRun().terminal)
                .parseArgs(arguments)
                .asCommandLineList()
                .getLast()
                .getCommandName())
        .isEqualTo("run");

    assertThat(
            render("backup: {enabled: true, targetClaim: disk}")
                .the("Deployment", "flotilla-backup")
                .findValuesAsString("claimName"))
        .containsExactly("flotilla-backup-spool", "disk");
    assertThatThrownBy(() -> render("backup: {enabled: true}"))
        .hasMessageContaining("target or targetClaim");
    assertThatThrownBy(() -> render("backup: {enabled: true, target: 's3://b'}"))
        .hasMessageContaining("keySecret or noEncryption");
  }

  @Test
  void aRestoreIsAJobWithAVolumeOfItsOwnAndTheBalancersCertificate() throws IOException {
    assertThat(render("backup: {enabled: true, targetClaim: disk}").ofKind("Job")).isEmpty();
    assertThatThrownBy(() -> render("restore: {enabled: true}"))
        .hasMessageContaining("target or targetClaim");

    JsonNode job =
        render(
                """
                persistence: {storageClass: fast}
                backup: {targetClaim: disk}
                restore: {enabled: true, to: "2026-03-01T14:04:00Z", options: [--open], size: 90Gi}
                """)
            .the("Job", "flotilla-restore-1");
    JsonNode container = containerOf(job);
    ParseResult restore =
        CommandTree.of(new CommandRun().terminal)
            .parseArgs(Manifests.list(container.path("args")).toArray(String[]::new))
            .subcommand();
    assertThat(restore.commandSpec().name()).isEqualTo("restore");
    assertThat(restore.matchedOptionValue("--to", "")).isEqualTo("2026-03-01T14:04:00Z");
    assertThat(restore.hasMatchedOption("--open")).isTrue();
    assertThat(variable(container, "FLOTILLA_TLS_KEY")).endsWith("/balancer.key");
    assertThat(job.findValuesAsString("claimName")).containsExactly("disk");

    assertThat(texts(container.path("volumeMounts").path(0)))
        .containsEntry("name", "work")
        .containsEntry(
            "mountPath", restore.matchedOptionValue("--work-dir", Path.of("")).toString());
    JsonNode work = podOf(job).path("spec").path("volumes").path(0);
    assertThat(work.path("name").asString("")).isEqualTo("work");
    JsonNode claim = work.at("/ephemeral/volumeClaimTemplate/spec");
    assertThat(claim.path("storageClassName").asString("")).isEqualTo("fast");
    assertThat(claim.at("/resources/requests/storage").asString("")).isEqualTo("90Gi");
  }

  @Test
  void aRestoreReachesTheTargetAsTheBackupServiceDoes() throws IOException {
    Manifests manifests =
        render(
            """
            tls: {certManager: true}
            backup: {enabled: true, target: "s3://b/p", keySecret: k, s3: {region: west, secret: s}}
            restore: {enabled: true}
            """);
    JsonNode job = manifests.the("Job", "flotilla-restore-1");
    JsonNode service = manifests.the("Deployment", "flotilla-backup");

    assertThat(Manifests.list(containerOf(job).path("args"))).startsWith("restore", "s3://b/p");
    assertThat(job.findValuesAsString("secretName")).containsExactly("flotilla-balancer-tls", "k");
    for (String field : List.of("env", "envFrom", "serviceAccountName", "securityContext")) {
      assertThat(job.findValues(field)).isNotEmpty().isEqualTo(service.findValues(field));
    }
  }

  @Test
  void theBackupServiceCanHaveAProxyAnAuthorityAndARoleOfItsOwn() throws IOException {
    Manifests manifests =
        render(
            """
            backup:
              enabled: true
              target: s3://b/p
              noEncryption: true
              env: [{name: HTTPS_PROXY, value: "http://proxy:3128"}]
              s3: {region: west, caConfigMap: company, credentials: web-identity, roleArn: "arn:r"}
            """);
    JsonNode service = manifests.the("Deployment", "flotilla-backup");
    JsonNode pod = podOf(service).path("spec");
    JsonNode container = containerOf(service);
    assertThat(manifests.the("ServiceAccount", "flotilla-backup")).isNotNull();
    assertThat(pod.path("serviceAccountName").asString("")).isEqualTo("flotilla-backup");
    assertThat(variable(container, "HTTPS_PROXY")).isEqualTo("http://proxy:3128");
    assertThat(variable(container, "AWS_ROLE_ARN")).isEqualTo("arn:r");
    assertThat(variable(container, "AWS_CA_BUNDLE")).isEqualTo("/etc/flotilla-s3-ca/ca.crt");
    assertThat(variable(container, "AWS_WEB_IDENTITY_TOKEN_FILE"))
        .isEqualTo("/var/run/flotilla-role/token");
    assertThat(container.findValuesAsString("mountPath"))
        .contains("/etc/flotilla-s3-ca", "/var/run/flotilla-role");
    assertThat(pod.path("volumes").toString()).contains("company", "sts.amazonaws.com");
    assertThat(Manifests.list(container.path("args"))).contains("--s3-credentials=environment");
  }

  @Test
  void aClaimAsTheTargetGetsNoOptionOfS3() throws IOException {
    JsonNode service =
        render("backup: {enabled: true, targetClaim: disk, s3: {credentials: instance}}")
            .the("Deployment", "flotilla-backup");
    assertThat(Manifests.list(containerOf(service).path("args")))
        .noneMatch(argument -> argument.startsWith("--s3"));
  }

  @Test
  void oneBudgetCoversEveryNode() throws IOException {
    Manifests manifests = render(POOL.formatted(2));
    assertThat(manifests.ofKind("PodDisruptionBudget"))
        .extracting(Manifests::nameOf)
        .containsExactlyInAnyOrder("flotilla-nodes", "flotilla-balancer");
    JsonNode budget = manifests.the("PodDisruptionBudget", "flotilla-nodes").path("spec");
    assertThat(budget.path("maxUnavailable").asInt(0)).isEqualTo(1);
    assertThat(manifests.ofKind("StatefulSet"))
        .hasSize(4)
        .allSatisfy(set ->
            assertThat(texts(podOf(set).path("metadata").path("labels")))
                .containsAllEntriesOf(texts(budget.path("selector").path("matchLabels"))));
  }

  @Test
  void aPoolsNodesRegisterThemselvesAndScalingItChangesNoOtherPod() throws IOException {
    String tls = "tls: {certManager: true}";
    Manifests small = render(POOL.formatted(1) + tls);
    Manifests large = render(POOL.formatted(2) + tls);
    assertThat(large.the("ConfigMap", "flotilla")).isEqualTo(small.the("ConfigMap", "flotilla"));
    assertThat(large.workloads().stream().map(Manifests::podOf).toList())
        .isEqualTo(small.workloads().stream().map(Manifests::podOf).toList());

    JsonNode pool = large.the("StatefulSet", "flotilla-a");
    assertThat(pool.path("spec").path("replicas").asInt(0)).isEqualTo(2);
    assertThat(texts(podOf(pool).path("spec").path("nodeSelector")))
        .isEqualTo(Map.of("topology.kubernetes.io/zone", "west-a"));
    JsonNode container = containerOf(pool);
    assertThat(variable(container, "NODE_NUMBER_BASE")).isEqualTo("1100");
    String set = "FLOTILLA_PLACEMENT_NODE_SET";
    assertThat(container.toString()).doesNotContain(set);
    assertThat(variable(containerOf(large.the("StatefulSet", "flotilla-g1")), set))
        .isEqualTo("flotilla-g1");
    ClusterConfig.Node node =
        new JoiningNode(
                "n1102",
                List.of(),
                HostPort.parse(
                    variable(container, "FLOTILLA_NODE_GRPC")
                        .replace("$(POD_NAME)", "flotilla-a-1")),
                Optional.empty(),
                Optional.of(variable(container, "FLOTILLA_NODE_LISTEN")),
                variable(container, "FLOTILLA_NODE_ZONE"))
            .applyTo(cluster(large))
            .node(1_102);
    assertThat(node.zone()).isEqualTo("west-a");
    assertThat(node.http().listen()).hasToString("0.0.0.0:8081");
    assertThat(large.ofKind("Certificate").toString())
        .contains("flotilla://flotilla-db/node/1102", node.grpc().advertise().host());
  }

  @Test
  void theBalancerAnswersToThePrintedAddressAndToNamedHosts() throws IOException {
    String values =
        """
        clusterDomain: corp.example
        tls: {certManager: true}
        balancer:
          hostNames: [kv.example.com]
          proxies: [10.0.0.7]
          jwt: {issuer: "https://id.example.com", audience: kv, keys: "https://id.example.com:8443/keys"}
        """;
    String notes = Files.readString(HELM.resolve("flotilla/templates/NOTES.txt"));
    Matcher printed =
        Pattern.compile("address +https://([^:]+):8080")
            .matcher(
                renderWith(
                    "{{- define \"notes\" }}"
                        + notes
                        + "{{ end }}notes: {{ include \"notes\" . | quote }}",
                    values + POOL.formatted(1)));
    assertThat(printed.find()).isTrue();

    Manifests manifests = render(values);
    ClusterConfig cluster = cluster(manifests);
    String[] names = {printed.group(1), "flotilla-balancer.db", "kv.example.com"};
    assertThat(cluster.hostNames()).contains(names);
    assertThat(manifests.the("Certificate", "flotilla-balancer").toString()).contains(names);
    assertThat(cluster.balancer().proxies()).containsExactly("10.0.0.7");
    assertThat(cluster.balancer().jwt().audience()).isEqualTo("kv");
    assertThat(
            manifests
                .the("NetworkPolicy", "flotilla-balancer")
                .path("spec")
                .path("egress")
                .toString())
        .contains("8443");
    assertThat(podOf(manifests.the("Deployment", "flotilla-balancer")))
        .isNotEqualTo(
            podOf(render("tls: {certManager: true}").the("Deployment", "flotilla-balancer")));
  }

  @Test
  void anUpgradeMayAddPoolsAndRetireGroupsButNotFoundOthers() throws IOException {
    String check =
        "{{ include \"flotilla.checkShape\" (dict \"root\" . \"installed\" \"flotilla-db g1:1:3:1,g2:2:3:1\") }}";
    String first = "groups: [{name: g1, id: 1, founders: 3}]\n";
    assertThat(renderWith(check, first + POOL.formatted(3) + "retiredGroups: [g2]"))
        .contains("flotilla-a");
    assertThatThrownBy(() -> renderWith(check, first))
        .hasMessageContaining("without g2 its pods would stop");
    assertThatThrownBy(() -> renderWith(check, "{}")).hasMessageContaining("flotilla groups add");
    assertThatThrownBy(() -> renderWith(check, first + "clusterId: other"))
        .hasMessageContaining("clusterId cannot change");
  }

  /**
   * The fake kubectl has three pods, and a disruption budget that blocks evictions while the file
   * "down" exists.
   */
  @Test
  void aRolloutEvictsOnlyOutdatedPodsAndStopsWhileTheBudgetRefuses() throws Exception {
    Path kubectl =
        Files.writeString(
            directory.resolve("kubectl"),
            """
            #!/usr/bin/env bash
            cd "$(dirname "$0")"
            case "$1 $2" in
            'get statefulsets') printf 'g1-new' ;;
            'get pods') printf 'True,g1-0,u0,g1-old,100\\nTrue,g1-1,u1,g1-new,100\\nFalse,g1-2,u2,g1-old,100\\n' ;;
            'get deployments') printf 'deployment.apps/balancer' ;;
            'rollout status') ;;
            'exec -n') echo "$8 $9" >>evicted; [[ ! -e "no-$8" ]] ;;
            'get pod') printf 'another True' ;;
            'create --raw') cat >/dev/null; [[ -e down ]] && { echo 'disruption budget'; exit 1; }; echo "$3" >>evicted ;;
            *) exit 9 ;;
            esac
            """);
    assertThat(kubectl.toFile().setExecutable(true)).isTrue();
    Path down = Files.createFile(directory.resolve("down"));
    assertThat(rollout()).isEqualTo(1);
    assertThat(directory.resolve("output")).content().contains("disruption budget");
    assertThat(directory.resolve("evicted")).doesNotExist();

    Files.delete(down);
    String unready = "/api/v1/namespaces/db/pods/g1-2/eviction";
    String ready = "/api/v1/namespaces/db/pods/g1-0/eviction";
    assertThat(steps(0)).containsExactly(unready, "begin n101", ready, "end n101");

    Files.createFile(directory.resolve("no-end"));
    assertThat(steps(1)).containsExactly(unready, "begin n101", ready, "end n101", "cancel n101");

    Files.createFile(directory.resolve("no-begin"));
    assertThat(steps(1)).containsExactly(unready, "begin n101");
  }

  private List<String> steps(int exitCode) throws IOException, InterruptedException {
    Files.deleteIfExists(directory.resolve("evicted"));
    assertThat(rollout()).isEqualTo(exitCode);
    return Files.readAllLines(directory.resolve("evicted"));
  }

  private int rollout() throws IOException, InterruptedException {
    ProcessBuilder script =
        new ProcessBuilder(HELM.resolve("rollout.sh").toString(), "db", "flotilla")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile());
    script.environment().putAll(Map.of("ROLLOUT_TRIES", "2", "ROLLOUT_PAUSE", "0"));
    script.environment().put("PATH", directory + ":/usr/bin:/bin");
    return script.start().waitFor();
  }
}
