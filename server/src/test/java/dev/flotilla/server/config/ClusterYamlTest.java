package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import dev.flotilla.server.ServerException.Reason;
import dev.flotilla.server.layout.FileLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ClusterYamlTest {
  private static final Path BASE = Path.of("/base");

  private static final String SMALL =
      """
      cluster: small
      groups:
        - {name: g1, nodes: [n1, n2, n3]}
      nodes:
        - {name: n1, grpc: "10.0.0.1:7001"}
        - {name: n2, grpc: "10.0.0.2:7001"}
        - {name: n3, grpc: {listen: "0.0.0.0:7001", advertise: "n3.example:7001"}, http: {listen: "0.0.0.0:8081", advertise: "n3.example:8081"}}
      """;

  private static final ClusterConfig.Group G1 =
      new ClusterConfig.Group(1, "g1", GroupKind.KV, 1, List.of(1, 2, 3));
  private static final ClusterConfig.Group META =
      new ClusterConfig.Group(1_002, "meta", GroupKind.MVCC, 0, List.of(1, 2, 3));

  private static ClusterConfig read(String text) {
    return ClusterYaml.parse("c.yaml", text, BASE, Overrides.none());
  }

  private static ClusterConfig read(String text, List<String> sets, Map<String, String> env) {
    return ClusterYaml.parse("c.yaml", text, BASE, Overrides.of(sets, env));
  }

  private static void refused(String text, String message) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> read(text))
        .withMessage(message)
        .satisfies(e -> assertThat(e.reason()).isEqualTo(Reason.CONFIGURATION));
  }

  @Test
  void aSmallFileIsFilledWithDefaults() {
    ClusterConfig config = read(SMALL);
    assertThat(config.clusterId()).isEqualTo("small");
    assertThat(config.groups()).containsExactly(G1, META);
    ClusterConfig.Node first = config.node(1);
    assertThat(first.http().listen()).isEqualTo(new HostPort("10.0.0.1", 8081));
    assertThat(first.directory()).isEqualTo(BASE.resolve("n1"));
    assertThat(config.balancer().listen()).isEqualTo(new HostPort("127.0.0.1", 8080));
    assertThat(config.tuning()).isEqualTo(Tuning.DEFAULT);
  }

  @Test
  void raftRunsWithItsOwnDefaultsUnlessToldOtherwise() {
    assertThat(Tuning.DEFAULT.raft()).isEqualTo(RaftOptions.DEFAULT);
    assertThat(Tuning.DEFAULT.wal()).isEqualTo(WalOptions.DEFAULT);
    assertThat(Tuning.DEFAULT.snapshots()).isEqualTo(SnapshotExchange.Options.DEFAULT);
    assertThat(Tuning.DEFAULT.nodeLimits(256 << 20)).isEqualTo(NodeOptions.Limits.DEFAULT);
  }

  @Test
  void aBalancerMayAdvertiseAnotherAddressThanTheDefaultItListensOn() {
    ClusterConfig config = read(SMALL, List.of("balancer.http.advertise=db.example:80"), Map.of());
    assertThat(config.balancer().listen()).hasToString("127.0.0.1:8080");
    assertThat(read(SMALL + "balancer: {http: {advertise: \"db.example:80\"}}").balancer())
        .isEqualTo(config.balancer());
  }

  @Test
  void aBalancerKnowsItsPublicNamesAndItsProxies() {
    ClusterConfig config =
        read(SMALL + "balancer: {host-names: [DB.example.com], proxies: [10.0.0.9]}");
    assertThat(config.balancer().hostNames()).containsExactly("db.example.com");
    assertThat(config.balancer().proxies()).containsExactly("10.0.0.9");
  }

  @Test
  void listenAndAdvertiseMayDiffer() {
    ClusterConfig.Node third = read(SMALL).node(3);
    assertThat(third.grpc().listen().isWildcard()).isTrue();
    assertThat(third.grpc().advertise()).hasToString("n3.example:7001");
    assertThat(read(SMALL).grpcAddresses()).containsEntry(3, "n3.example:7001");
  }

  @Test
  void jsonIsYamlToo() {
    ClusterConfig config =
        read(
            """
            {"cluster": "j", "groups": [{"name": "g1", "nodes": ["n1"]}],
             "nodes": [{"name": "n1", "grpc": "127.0.0.1:7001"}],
             "timings": {"heartbeat": "20ms"}}
            """);
    assertThat(config.tuning().raft().heartbeatNanos()).isEqualTo(20_000_000);
  }

  @Test
  void anUnknownKeyIsReportedWithItsLineAndASuggestion() {
    refused(
        SMALL + "timings:\n  hartbeat: 50ms\n",
        "c.yaml:9: timings.hartbeat: there is no such key (did you mean heartbeat?); expected one"
            + " of election-timeout-max, election-timeout-min, heartbeat, leader-lost-election,"
            + " leadership-transfer, lease-margin, request-timeout, snapshot-stall");
  }

  @Test
  void aBadValueNamesItsLineKeyAndForm() {
    refused(
        SMALL + "timings:\n  heartbeat: fast\n",
        "c.yaml:9: timings.heartbeat: expected a duration such as 50ms, 2s or 1m, found \"fast\"");
    refused(
        SMALL + "limits:\n  value-bytes: [1]\n",
        "c.yaml:9: limits.value-bytes: expected a size such as 4KiB, 16MiB or a number of bytes,"
            + " found a list");
    refused(
        SMALL + "limits:\n  mailbox-requests: -1\n",
        "c.yaml:9: limits.mailbox-requests: expected a whole number from 1 to 1048576, found -1");
    refused(
        SMALL + "limits:\n  value-bytes: 513MiB\n",
        "c.yaml:9: limits.value-bytes: expected a size from 1 to 512MiB, found 513MiB");
  }

  @Test
  void filesFlagsAndVariablesTakeOrdinaryValues() {
    ClusterConfig ordinary =
        read(
            SMALL
                + "timings: {heartbeat: 0.1s, snapshot-stall: 1h30m}\nlimits: {wal-bytes: 1.5GiB}\nreads: {lease: yes}\n",
            List.of(
                "limits.keep-bytes=512MB",
                "timings.request-timeout=PT30S",
                "balancer.audit-required=off"),
            Map.of("FLOTILLA_LIMITS_COMPACT_BYTES", "1TiB\r", "FLOTILLA_BOOTSTRAP", "ON\r"));

    assertThat(ordinary)
        .isEqualTo(
            read(
                SMALL
                    + """
                    timings: {heartbeat: 100ms, snapshot-stall: 90m, request-timeout: 30s}
                    limits: {wal-bytes: 1536MiB, keep-bytes: 512MiB, compact-bytes: 1024GiB}
                    reads: {lease: true}
                    bootstrap: true
                    """));
  }

  @Test
  void anUnclearOrEndlessValueIsRefusedWithItsReason() {
    String start =
        "c.yaml:8: timings.snapshot-stall: expected a duration such as 50ms, 2s or 1m, found ";
    refused(
        SMALL + "timings: {snapshot-stall: 1y}",
        start + "\"1y\"; months and years differ in length, so write days, as in 30d");
    refused(SMALL + "timings: {snapshot-stall: 0s}", start + "\"0s\"; the least is 1us");
    refused(
        SMALL + "timings: {snapshot-stall: 9999999h}",
        start + "\"9999999h\"; the most is 2562047h");
    refused(
        SMALL + "reads: {lease: maybe}",
        "c.yaml:8: reads.lease: expected true or false (or yes, no, on, off, 1, 0), found \"maybe\"");
  }

  @Test
  void aMissingKeyNamesWhatWasExpected() {
    refused("cluster: x\ngroups: []\n", "c.yaml:1: nodes: missing; expected a list");
    refused(
        "cluster: x\ngroups: []\nnodes:\n  - {name: n1}\n",
        "c.yaml:4: nodes.n1.grpc: missing; expected an address such as 127.0.0.1:7001");
  }

  @Test
  void brokenYamlNamesItsLine() {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> read("cluster: x\nnodes: [\n"))
        .withMessageStartingWith("c.yaml:3: ");
    refused("", "c.yaml: the file is empty; expected the groups and nodes of a cluster");
  }

  @Test
  void aKeyGivenTwiceIsRefused() {
    refused("cluster: x\ncluster: y\n", "c.yaml:2: cluster: given twice, first at c.yaml:1");
  }

  @Test
  void aGroupOfUnknownNodesIsRefused() {
    refused(
        SMALL.replace("[n1, n2, n3]", "[n1, n2, n33]"),
        "c.yaml:3: groups.g1.nodes: there is no node n33 (did you mean n3?)");
  }

  @Test
  void idsAreNeverTakenFromThePlaceInTheList() {
    refused(
        """
        cluster: x
        groups: [{name: g1, nodes: [alpha]}]
        nodes:
          - {name: alpha, grpc: "127.0.0.1:7001"}
        """,
        "c.yaml:4: nodes.alpha.id: missing, and the name ends with no number from 1 to 65535");
  }

  @Test
  void twoNodesWithOneIdAreRefused() {
    refused(
        SMALL.replace("{name: n2,", "{name: n2, id: 1,"),
        "c.yaml:6: nodes.n2.id: 1 is also the id of n1");
  }

  @Test
  void aSharedAddressIsRefused() {
    refused(
        SMALL.replace("10.0.0.2:7001", "10.0.0.1:7001"),
        "c.yaml:6: nodes.n2.grpc: 10.0.0.1:7001 is also the address of nodes.n1.grpc");
  }

  @Test
  void aWildcardCannotBeAdvertised() {
    refused(
        SMALL.replace("\"10.0.0.1:7001\"", "\"0.0.0.0:7001\""),
        "c.yaml:5: nodes.n1.grpc: others cannot dial 0.0.0.0:7001; name under advertise the"
            + " address they should use");
  }

  @Test
  void oneLineTurnsTlsOn() {
    for (String line : List.of("tls: {}", "tls:", "tls: tls", "tls: {directory: \"\"}")) {
      ClusterConfig.Tls tls = read(SMALL + line + "\n").security().tls();
      assertThat(tls).as(line).isNotNull();
      assertThat(tls.files("n1").certificate()).as(line).endsWithRaw(Path.of("tls/n1.crt"));
      assertThat(tls.files("n1").authorities()).as(line).endsWithRaw(Path.of("tls/ca.crt"));
    }
    assertThat(read(SMALL).security().tls()).isNull();
  }

  @Test
  void everyFileOfTlsMayLieElsewhere() {
    ClusterConfig.Tls tls =
        read(SMALL + "tls: {ca: /s/ca.crt, certificate: /s/tls.crt, key: /s/tls.key}\n")
            .security()
            .tls();
    assertThat(tls).isNotNull();
    assertThat(tls.files("n1").certificate()).isEqualTo(Path.of("/s/tls.crt"));
    assertThat(tls.files("n1").key()).isEqualTo(Path.of("/s/tls.key"));
    assertThat(tls.files("n1").authorities()).isEqualTo(Path.of("/s/ca.crt"));
  }

  @Test
  void tlsFilesSurviveARewrite() {
    ClusterConfig config = read(SMALL + "tls: {ca: /s/ca.crt, crl: lists/ca.crl}\n");
    assertThat(read(ClusterYaml.write(config))).isEqualTo(config);
  }

  @Test
  void tlsVersionIsReadAndRewritten() {
    ClusterConfig config = read(SMALL + "tls: {min-version: 1.2}\n");
    assertThat(config.security().tls().minVersion()).isEqualTo(ClusterConfig.TlsVersion.TLS_1_2);
    assertThat(read(ClusterYaml.write(config))).isEqualTo(config);
    for (String wrong : List.of("1.1", "0", "TLSv1.2")) {
      assertThatThrownBy(() -> read(SMALL + "tls: {min-version: " + wrong + "}\n"))
          .hasMessageContaining("tls.min-version: expected 1.2 or 1.3");
    }
  }

  @Test
  void anOverrideTurnsAnOptionalSectionOn() {
    assertThat(read(SMALL, List.of("tls.ca=/s/ca.crt"), Map.of()).security().tls())
        .isEqualTo(
            new ClusterConfig.Tls(
                BASE.resolve("tls"), Path.of("/s/ca.crt"), null, null, null, null));
    assertThatThrownBy(() -> read(SMALL + "balancer: {jwt: {isuer: x}}\n"))
        .hasMessageContaining("balancer.jwt.isuer: there is no such key (did you mean issuer?)");
  }

  @Test
  void aValueOfTheWrongShapeIsRefused() {
    refused(SMALL + "timings: fast\n", "c.yaml:8: timings: expected a mapping, found \"fast\"");
    refused(
        SMALL + "balancer: {proxies: x}\n",
        "c.yaml:8: balancer.proxies: expected a list, found \"x\"");
    refused(
        SMALL + "balancer: {access: {a: b}}\n",
        "c.yaml:8: balancer.access: expected a path, found a mapping");
  }

  @Test
  void timingsThatContradictEachOtherAreRefused() {
    refused(
        SMALL + "timings:\n  heartbeat: 400ms\n",
        "c.yaml:8: timings.election-timeout-min: expected at least two heartbeats, so that one may"
            + " be lost");
  }

  @Test
  void limitsThatCannotWorkTogetherAreRefused() {
    refused(
        SMALL + "limits:\n  mailbox-bytes: 2MiB\n  value-bytes: 2MiB\n",
        "c.yaml:9: limits.mailbox-bytes: expected more than key-bytes and value-bytes together, so"
            + " that the largest write fits");
    refused(
        SMALL + "limits:\n  segment-bytes: 1GiB\n",
        "c.yaml:8: limits.wal-bytes: expected at least segment-bytes: the log has one file or"
            + " more");
  }

  @Test
  void variablesReplaceKeysAndFlagsReplaceVariables() {
    Map<String, String> env =
        Map.of(
            "FLOTILLA_TIMINGS_HEARTBEAT", "60ms",
            "FLOTILLA_NODES_N1_GRPC_LISTEN", "127.0.0.1:9001",
            "FLOTILLA_LIMITS_KEY_BYTES", "1KiB");
    ClusterConfig config =
        read(
            SMALL.replace("grpc: \"10.0.0.1:7001\"", "grpc: {listen: \"10.0.0.1:7001\"}"),
            List.of("timings.heartbeat=70ms"),
            env);
    assertThat(config.tuning().raft().heartbeatNanos()).isEqualTo(70_000_000);
    assertThat(config.node(1).grpc().listen()).hasToString("127.0.0.1:9001");
    assertThat((int) config.tuning().limits().keyBytes()).isEqualTo(1024);
  }

  @Test
  void aBadOverrideSaysWhereItCameFrom() {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> read(SMALL, List.of(), Map.of("FLOTILLA_TIMINGS_HEARTBEAT", "x")))
        .withMessage(
            "environment variable FLOTILLA_TIMINGS_HEARTBEAT: timings.heartbeat: expected a"
                + " duration such as 50ms, 2s or 1m, found \"x\"");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> read(SMALL, List.of("timings.heartbeet=1s"), Map.of()))
        .withMessage(
            "--set timings.heartbeet: there is no such key (did you mean timings.heartbeat?)");
  }

  @Test
  void aVariableThatNamesNoKeyIsReportedNotRefused() {
    Overrides overrides =
        Overrides.of(
            List.of(),
            Map.of("FLOTILLA_SERVICE_HOST", "10.1.1.1", "FLOTILLA_HOME", "/opt", "PATH", "/bin"));
    ClusterYaml.parse("c.yaml", SMALL, BASE, overrides);
    assertThat(overrides.unusedVariables()).containsExactly("FLOTILLA_HOME");
  }

  @Test
  void aGroupOfTheKindMvccOwnsNoSlots() {
    String text =
        SMALL.replace("nodes:\n", "  - {name: etcd, id: 9, kind: mvcc, nodes: [n2]}\nnodes:\n");
    ClusterConfig config = read(text);
    assertThat(config.groups())
        .containsExactly(
            G1, new ClusterConfig.Group(9, "etcd", GroupKind.MVCC, 0, List.of(2)), META);
    assertThat(FileLayout.of(config).slots().slotCount(9)).isZero();
    String written = ClusterYaml.write(config);
    assertThat(read(written)).isEqualTo(config);
    assertThat(written).containsOnlyOnce("weight: ");
  }

  @Test
  void theGroupOfTheControlPlaneIsOnTheNodesOfTheFirstGroupUnlessItIsNamed() {
    String named = "  - {name: meta, id: 9, kind: mvcc, nodes: [n2]}\nnodes:\n";
    assertThat(read(SMALL.replace("nodes:\n", named)).groups())
        .containsExactly(G1, new ClusterConfig.Group(9, "meta", GroupKind.MVCC, 0, List.of(2)));
    String reordered = "groups:\n  - {name: g2, nodes: [n3]}\n";
    assertThat(read(SMALL.replace("groups:\n", reordered)).groups()).contains(G1, META);
    assertThatThrownBy(() -> read(SMALL.replace("name: g1", "name: meta, id: 1")))
        .hasMessageContaining("groups.meta.kind: the group meta is the control plane's");
    assertThatThrownBy(() -> read(SMALL.replace("name: g1", "name: g1, id: 1002")))
        .hasMessageContaining("groups.g1.id: 1002 is the id of the group meta");
  }

  @Test
  void groupsWithoutSlotsHaveNoWeightAndCannotBeAll() {
    refused(
        SMALL.replace("{name: g1,", "{name: g1, kind: zookeeper,"),
        "c.yaml:3: groups.g1.kind: expected kv or mvcc, found \"zookeeper\"");
    refused(
        SMALL.replace("{name: g1,", "{name: g1, kind: mvcc, weight: 2,"),
        "c.yaml:3: groups.g1.weight: only groups of the kind kv share the hash ring; remove it");
    refused(
        SMALL.replace("{name: g1,", "{name: g1, kind: mvcc,"),
        "c.yaml:2: groups: expected at least one group of the kind kv");
  }

  @Test
  void aBalancerMayHaveAPortForEtcdsClients() {
    String text =
        SMALL.replace("nodes:\n", "  - {name: etcd, id: 9, kind: mvcc, nodes: [n2]}\nnodes:\n")
            + "balancer: {etcd: \"0.0.0.0:2379\"}\n";
    refused(
        text,
        "c.yaml:9: balancer.etcd: others cannot dial 0.0.0.0:2379; name under advertise the"
            + " address they should use");
    ClusterConfig config = read(text.replace("0.0.0.0", "10.0.0.9"));
    assertThat(config.balancer().etcd())
        .isEqualTo(ClusterConfig.Endpoint.of(new HostPort("10.0.0.9", 2379)));
    assertThat(read(ClusterYaml.write(config))).isEqualTo(config);
    assertThat(read(text, List.of("balancer.etcd="), Map.of()).balancer().etcd()).isNull();
    refused(
        SMALL + "balancer: {etcd: \"10.0.0.9:2379\"}\n",
        "c.yaml:8: balancer.etcd: there is no group of the kind mvcc to serve");
  }

  @Test
  void aNamespaceIsAnOrderedGroupButNeverTheControlPlane() {
    String text =
        SMALL.replace("nodes:\n", "  - {name: jobs, id: 9, kind: mvcc, nodes: [n2]}\nnodes:\n")
            + "balancer: {namespaces: [{group: jobs, etcd: \"10.0.0.9:2381\"}]}\n";
    assertThat(read(ClusterYaml.write(read(text)))).isEqualTo(read(text));
    for (String group : List.of("meta", "g1", "nothing")) {
      refused(
          text.replace("group: jobs", "group: " + group),
          "c.yaml:9: balancer.namespaces.%s.group: expected a group of the kind mvcc other than meta, found %<s"
              .formatted(group));
    }
  }

  @Test
  void keysForJwtsComeFromAFileOrByHttps() {
    String text = SMALL + "balancer: {jwt: {issuer: login, audience: db, keys: \"KEYS\"}}\n";
    for (String keys : List.of("keys.json", "https://login/keys")) {
      ClusterConfig config = read(text.replace("KEYS", keys));
      assertThat(read(ClusterYaml.write(config))).isEqualTo(config);
    }
    refused(
        text.replace("KEYS", "http://login/keys"),
        "c.yaml:8: balancer.jwt.keys: expected a file or an https:// URL without a password, found \"http://login/keys\"");
  }

  @Test
  void aCommandMayBeAsLargeAsItsGroupsStateMachineAllows() {
    assertThat(Tuning.DEFAULT.maxCommandBytes(GroupKind.KV))
        .isEqualTo(ValueLimits.MAX_BYTES + (16 << 10));
    assertThat(Tuning.DEFAULT.maxCommandBytes(GroupKind.MVCC))
        .isGreaterThan(3 << 19)
        .isLessThan(2 << 20);
  }

  @Test
  void aListOfPeersIsOneGroup() {
    ClusterConfig config =
        read(
            """
            {"peers":[{"id":0,"address":"127.0.0.1:8080"},{"id":1,"address":"127.0.0.1:8081"},
                      {"id":2,"address":"127.0.0.1:8082"}]}
            """);
    assertThat(config.groups()).containsExactly(G1, META);
    assertThat(config.nodes())
        .extracting(ClusterConfig.Node::name)
        .containsExactly("n0", "n1", "n2");
    assertThat(config.node(1).http().listen()).hasToString("127.0.0.1:8080");
    assertThat(config.node(1).grpc().listen()).hasToString("127.0.0.1:7000");
    assertThat(config.balancer().listen()).hasToString("127.0.0.1:8083");
    assertThat(config.bootstrap()).isTrue();
  }

  @Test
  void peersKeepTheirIdsWhenTheyCountFromOne() {
    ClusterConfig config =
        read("{\"peers\":[{\"id\":1,\"address\":\"h:7001\"},{\"id\":2,\"address\":\"i:7001\"}]}");
    assertThat(config.node(2).name()).isEqualTo("n2");
  }

  @Test
  void aConfigurationRoundTripsThroughYaml() {
    ClusterConfig config = new LocalLayout(18_080, 3, 3).config("x-1", BASE);
    assertThat(read(ClusterYaml.write(config))).isEqualTo(config);
    ClusterConfig apart = read(SMALL);
    assertThat(apart.bootstrap()).isFalse();
    assertThat(read(ClusterYaml.write(apart))).isEqualTo(apart);
  }

  @Test
  void theLocalLayoutShiftsEveryPort() {
    ClusterConfig config = new LocalLayout(8_080, 3, 3).config("x", BASE);
    assertThat(config.node(9).grpc().listen().port()).isEqualTo(7_009);
    assertThat(config.node(9).http().listen().port()).isEqualTo(8_089);
    assertThat(etcdPort(config)).isEqualTo(2_379);
    assertThat(config.groups().get(1).nodes()).containsExactly(4, 5, 6);
    ClusterConfig shifted = new LocalLayout(9_080, 3, 3).config("x", BASE);
    assertThat(shifted.node(1).grpc().listen().port()).isEqualTo(8_001);
    assertThat(shifted.node(1).http().listen().port()).isEqualTo(9_081);
    assertThat(etcdPort(shifted)).isEqualTo(3_379);
  }

  private static int etcdPort(ClusterConfig config) {
    return Objects.requireNonNull(config.balancer().etcd()).listen().port();
  }

  @Test
  void groupsShareTheNodesOfALocalLayoutThatHasFewer() {
    ClusterConfig config = new LocalLayout(8_080, 3, 3, 4).config("x", BASE);
    assertThat(config.nodes()).hasSize(4);
    assertThat(config.groups(GroupKind.KV).stream().map(ClusterConfig.Group::nodes))
        .containsExactly(List.of(1, 2, 3), List.of(4, 1, 2), List.of(3, 4, 1));
  }

  @Test
  void theGroupsEtcdAndMetaAreSpreadOverTheOtherGroups() {
    assertThat(nodesOf("etcd", new LocalLayout(8_080, 3, 3))).containsExactly(1, 4, 7);
    assertThat(nodesOf("meta", new LocalLayout(8_080, 3, 3))).containsExactly(2, 5, 8);
    assertThat(nodesOf("etcd", new LocalLayout(8_080, 4, 3))).containsExactly(1, 5, 9);
    assertThat(nodesOf("etcd", new LocalLayout(8_080, 1, 5))).containsExactly(1, 2, 4);
    assertThat(nodesOf("etcd", new LocalLayout(8_080, 16, 3, 3))).containsExactly(1, 2, 3);
    assertThat(nodesOf("meta", new LocalLayout(8_080, 16, 3, 3))).containsExactly(2, 3, 1);
    assertThat(nodesOf("etcd", new LocalLayout(8_080, 1, 1))).containsExactly(1);
    assertThat(nodesOf("meta", new LocalLayout(8_080, 1, 1))).containsExactly(1);
  }

  private static List<Integer> nodesOf(String group, LocalLayout layout) {
    ClusterConfig config = layout.config("x", BASE);
    assertThat(config.groups(GroupKind.MVCC))
        .extracting(ClusterConfig.Group::id)
        .as("never changes, because logs contain it")
        .containsExactly(1_001, 1_002);
    assertThat(config.etcdGroup()).contains(config.groupNamed("etcd"));
    return config.groupNamed(group).nodes();
  }

  @Test
  void aLocalLayoutRejectsInvalidGroupAndNodeCounts() {
    assertThatThrownBy(() -> new LocalLayout(8_080, 2, 3, 2)).hasMessageContaining("nodes, 2");
    assertThatThrownBy(() -> new LocalLayout(8_080, 1, 3, 4)).hasMessageContaining("in a group");
    assertThatThrownBy(() -> new LocalLayout(8_080, 0, 3)).hasMessageContaining("--groups");
    assertThatThrownBy(() -> new LocalLayout(8_080, 34, 3)).hasMessageContaining("102");
  }

  @Test
  void aNodeMayJoinAGroupItWasNotInFromTheStart() {
    ClusterConfig config =
        read(
            SMALL
                + "  - {name: n4, grpc: \"10.0.0.4:7001\", join: [g1, meta]}\n"
                + "  - {name: n5, grpc: \"10.0.0.5:7001\"}\n");
    assertThat(config.node(4).joins()).containsExactly(1, META.id());
    assertThat(config.groups().getFirst().nodes()).containsExactly(1, 2, 3);
    assertThat(config.groupsOf(config.node(4))).containsExactly(G1, META);
    assertThat(config.groupsOf(config.node(5))).isEmpty();
    assertThat(config.hostsOf(config.groups().getFirst()))
        .extracting(ClusterConfig.Node::id)
        .containsExactly(1, 2, 3, 4);
    assertThat(read(ClusterYaml.write(config)).nodes()).isEqualTo(config.nodes());
  }

  @Test
  void joiningAnUnknownGroupOrOneTheNodeFoundedIsRefused() {
    refused(
        SMALL + "  - {name: n4, grpc: \"10.0.0.4:7001\", join: [g2]}\n",
        "c.yaml:8: nodes.n4.join: there is no group g2 (did you mean g1?)");
    refused(
        SMALL.replace("\"10.0.0.2:7001\"}", "\"10.0.0.2:7001\", join: [g1]}"),
        "c.yaml:6: nodes.n2.join: g1 began with n2; join is for nodes that come later");
  }

  @Test
  void anAliasIsRefusedRatherThanTakenForText() {
    refused(
        SMALL + "data-dir: &a x\nreads: *a\n",
        "c.yaml:9: aliases are not supported; repeat the value");
  }
}
