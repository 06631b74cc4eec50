package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.server.layout.FileLayout;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the remedies of the status fit the installation that a cluster file describes. */
final class RemediesTest {
  private static final String SETUP =
      """
      cluster: shop
      data-dir: /var/lib/flotilla
      tls: tls
      groups: [{name: g1, nodes: [n1, n2, n3]}]
      nodes:
        - {name: n1, grpc: "10.0.0.1:7001"}
        - {name: n2, grpc: "db2:7001"}
        - {name: n3, grpc: "[fd00::3]:7001"}
      balancers:
        - {name: b1, http: "10.0.0.1:8080"}
        - {name: b2, http: "db2:8080"}
        - {name: b3, http: "[fd00::3]:8080"}
      """;

  private static final String CHART =
      """
      cluster: shop
      data-dir: /var/lib/flotilla
      tls: /etc/flotilla-tls
      groups: [{name: g1, nodes: [n1, n2, n3]}]
      nodes:
        - {name: n1, grpc: "shop-g1-0.shop-g1.db.svc.cluster.local:7001"}
        - {name: n2, grpc: "shop-g1-1.shop-g1.db.svc.cluster.local:7001"}
        - {name: n3, grpc: "shop-g1-2.shop-g1.db.svc.cluster.local:7001"}
      balancer: {http: "shop-balancer.db.svc.cluster.local:8080"}
      """;

  private static final NodeAnswer UNKNOWN_HOST =
      new NodeAnswer.Unreachable(
          ConnectFailure.of(new IOException(new UnknownHostException("db2"))).orElseThrow());

  private final Map<Integer, NodeAnswer> unreachable = new LinkedHashMap<>();
  private final List<BalancerSummary> balancers = new ArrayList<>();
  private Consumer<NodeStatus.Builder> second = _ -> {};

  @TempDir private Path folder;

  /** Returns each finding's text and commands. */
  private List<String> status(String file) {
    ClusterConfig config = ClusterYaml.parse("cluster.yaml", file, folder, Overrides.none());
    Map<String, NodeAnswer> answers = new LinkedHashMap<>();
    for (ClusterConfig.Node node : config.nodes()) {
      NodeStatus.Builder status = NodeStatus.newBuilder().setNode(node.id());
      for (ClusterConfig.Group group : config.groupsOf(node)) {
        status
            .addReplicasBuilder()
            .setGroup(group.id())
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
            .setAppliedIndex(7)
            .setRole(Role.ROLE_LEADER);
      }
      if (node.id() == 2) {
        second.accept(status);
      }
      answers.put(
          node.grpcAddress(),
          unreachable.containsKey(node.id())
              ? unreachable.get(node.id())
              : new NodeAnswer.Answered(status.build()));
    }
    List<String> lines = new ArrayList<>();
    for (Finding finding :
        ClusterView.of(ClusterView.EMPTY, 1, FileLayout.of(config).groups(), answers)
            .withBalancers(balancers)
            .diagnosis(Installations.of(config))
            .findings()) {
      lines.add(finding.text());
      lines.addAll(finding.commands());
    }
    return lines;
  }

  private void balancer(String name, String state, String http) {
    balancers.add(new BalancerSummary(name, state, 0, "", http, "", "", "", List.of()));
  }

  private static String shipped(String file) throws IOException {
    return Files.readString(Path.of("../deploy", file));
  }

  @Test
  void aDeadMachineOfSetupIsNamedWithItsServicesAndItsReplacement() {
    unreachable.put(3, NodeAnswer.Unreachable.DOWN);
    balancer("b1", BalancerSummary.UP, "10.0.0.1:8080");
    balancer("b3", BalancerSummary.DOWN, "[fd00::3]:8080");
    String replace =
        ", or if that is gone for good, replace it: flotilla setup add, then flotilla setup remove fd00::3";
    assertThat(status(SETUP))
        .containsExactly(
            "n3: down, and the next loss stops g1 and meta;"
                + " start n3 on fd00::3, the machine that it shares with b3"
                + replace,
            "ssh root@fd00::3 systemctl start flotilla-node@n3",
            "ssh root@fd00::3 journalctl -u flotilla-node@n3 -n 20 --no-pager",
            "b3: this balancer is down; start it on fd00::3, the machine that it shares with n3"
                + replace,
            "ssh root@fd00::3 systemctl restart flotilla-balancer",
            "ssh root@fd00::3 journalctl -u flotilla-balancer -n 20 --no-pager");
  }

  @Test
  void aNodeThatHangsIsRestarted() {
    unreachable.put(2, NodeAnswer.Unreachable.TIMED_OUT);
    assertThat(status(SETUP)).contains("ssh root@db2 systemctl restart flotilla-node@n2");
  }

  @Test
  void aLostQuorumHasACommandForEachMachine() {
    unreachable.putAll(Map.of(1, NodeAnswer.Unreachable.DOWN, 2, NodeAnswer.Unreachable.DOWN));
    assertThat(status(SETUP))
        .startsWith(
            "g1: 1 of 3 voters answers; start n1 on 10.0.0.1 or n2 on db2",
            "ssh root@10.0.0.1 systemctl start flotilla-node@n1",
            "ssh root@db2 systemctl start flotilla-node@n2");
  }

  @Test
  void aLostQuorumRestartsNodesThatHangAndShowsWhyOthersHaveExited() {
    unreachable.putAll(Map.of(1, NodeAnswer.Unreachable.DOWN, 2, NodeAnswer.Unreachable.TIMED_OUT));
    assertThat(status(SETUP))
        .startsWith(
            "g1: 1 of 3 voters answers; start n1 on 10.0.0.1 or restart n2 on db2",
            "ssh root@10.0.0.1 systemctl start flotilla-node@n1",
            "ssh root@db2 systemctl restart flotilla-node@n2",
            "ssh root@10.0.0.1 journalctl -u flotilla-node@n1 -n 20 --no-pager");
  }

  @Test
  void anObserverThatReachesNoNodeRestartsNone() {
    List.of(1, 2, 3).forEach(node -> unreachable.put(node, NodeAnswer.Unreachable.TIMED_OUT));
    balancer("b1", BalancerSummary.DOWN, "10.0.0.1:8080");
    assertThat(status(SETUP)).noneMatch(line -> line.contains("restart"));
  }

  @Test
  void expiredCertificatesAreRenewedAndInstalledEverywhere() throws IOException {
    unreachable.put(2, new NodeAnswer.Unreachable(ConnectFailure.EXPIRED));
    assertThat(status(SETUP))
        .hasSize(6)
        .containsSubsequence(
            "flotilla cert renew",
            "flotilla setup create",
            "ssh root@db2 flotilla setup install - < \"$(dirname \"${FLOTILLA_CLUSTER:-.}\")\"/bundles/db2.zip");

    Files.createFile(Files.createDirectory(folder.resolve("tls")).resolve("ca.key"));
    assertThat(status(SETUP))
        .contains("ssh root@db2 flotilla setup install - < " + folder.resolve("bundles/db2.zip"));
  }

  @Test
  void everyFindingAboutANodeNamesItsMachine() {
    second = node -> node.setDiskFull(true).setFsyncP99Micros(200_000);
    assertThat(status(SETUP))
        .containsExactly(
            "n2: its disk is full; free space outside the node's folder on db2",
            "ssh root@db2 'du -axh \"$(stat -c %m /var/lib/flotilla)\" | sort -rh | head -n 20'",
            "n2: one fsync in a hundred takes more than 100 ms; see what else uses the disk (n2 runs on db2)");
  }

  @Test
  void aNameThatDoesNotResolveIsAStoppedPodButNoStoppedService() {
    unreachable.put(2, UNKNOWN_HOST);
    assertThat(status(SETUP)).singleElement().asString().contains("does not resolve", "DNS");
    assertThat(status(CHART))
        .anyMatch(line -> line.contains("see why n2 does not run in the pod shop-g1-1"))
        .endsWith(
            "kubectl describe pod -n db shop-g1-1",
            "kubectl logs --tail 20 -n db shop-g1-1",
            "kubectl exec -n db deploy/shop-balancer -- flotilla nodes remove n2 --dry-run"
                + " --cluster /etc/flotilla/cluster.yaml");
  }

  @Test
  void theShippedFilesAreRecognized() throws IOException {
    unreachable.put(2, NodeAnswer.Unreachable.DOWN);
    assertThat(status(shipped("packages/cluster.yaml")))
        .contains(
            "ssh root@10.0.0.2 systemctl start flotilla-node@n2",
            "flotilla nodes remove n2 --dry-run");
    assertThat(status(shipped("compose/config/cluster.yaml")))
        .contains(
            "docker compose up -d --no-deps n2",
            "docker compose run --rm admin flotilla nodes remove n2 --dry-run");
  }

  @Test
  void anotherDataDirectoryMeansThatTheOperatorStartsTheNodes() {
    unreachable.put(2, NodeAnswer.Unreachable.DOWN);
    assertThat(status(SETUP.replace("/var/lib/flotilla", "/srv/data")))
        .anyMatch(line -> line.contains("start n2 on db2"))
        .contains("flotilla node n2");
  }

  @Test
  void aJoiningNodeIsStartedInTheWayOfItsInstallation() {
    String manual = SETUP.replace("/var/lib/flotilla", "/srv/data");
    assertThat(startAdvice(SETUP, "n2")).endsWith("ssh root@db2 systemctl start flotilla-node@n2");
    assertThat(startAdvice(SETUP, "n4")).contains("flotilla setup add");
    assertThat(startAdvice(CHART, "n2")).endsWith("kubectl describe pod -n db shop-g1-1");
    assertThat(startAdvice(CHART, "n4")).contains("helm.md");
    assertThat(startAdvice(manual, "n2")).endsWith("on db2: flotilla node n2 --join g2");
    assertThat(startAdvice(manual, "n4")).endsWith("flotilla node n4 --grpc HOST:PORT --join g2");
  }

  private String startAdvice(String file, String node) {
    ClusterConfig config = ClusterYaml.parse("cluster.yaml", file, folder, Overrides.none());
    String address = config.node(node).map(ClusterConfig.Node::grpcAddress).orElse(null);
    return Installations.of(config).startAdvice(node, address, " --join g2");
  }
}
