package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaLayout;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.LayoutRequest;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.testing.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes of a new cluster, in this JVM. */
@Tag("slow")
class InitCommandTest {
  private static final long STOP_MILLIS = 5_000;

  @TempDir Path temp;

  private final Map<String, CompletableFuture<NodeInstance>> nodes = new ConcurrentHashMap<>();
  private Path file = Path.of("");
  private ClusterConfig config;
  private NodeResources resources;

  @BeforeEach
  void writeTheClusterFile() throws IOException {
    // FreePorts also checks the gRPC ports from base - 1_079 and the HTTP ports from base + 1.
    int base = FreePorts.base();
    file =
        Files.writeString(
            temp.resolve("cluster.yaml"),
            """
            cluster: new-%1$d
            groups:
              - {name: g1, nodes: [n1, n2, n3]}
              - {name: meta, id: 2, kind: mvcc, nodes: [n3]}
            nodes:
              - {name: n1, grpc: "127.0.0.1:%2$d", http: "127.0.0.1:%3$d"}
              - {name: n2, grpc: "127.0.0.1:%4$d", http: "127.0.0.1:%5$d"}
              - {name: n3, grpc: "127.0.0.1:%6$d", http: "127.0.0.1:%7$d"}
            """
                .formatted(
                    base, base - 1_079, base + 1, base - 1_078, base + 2, base - 1_077, base + 3));
    config = ClusterYaml.read(file, Overrides.none());
    resources = NodeResources.create(config, config.nodes());
  }

  @AfterEach
  void stop() throws IOException {
    for (CompletableFuture<NodeInstance> node : nodes.values()) {
      node.join().shutdown(STOP_MILLIS);
    }
    resources.close();
  }

  private void start(String name) {
    nodes.put(name, CompletableFuture.completedFuture(instance(name)));
  }

  private NodeInstance instance(String name) {
    try {
      return new NodeInstance(
          config,
          config.node(name).orElseThrow(),
          resources,
          false,
          (exitCode, reason, cause) -> {
            throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aClusterBeginsOnceWithAllItsNodesAndServesDataWithoutMeta() throws IOException {
    start("n1");
    start("n2");
    CommandRun early = new CommandRun();
    assertThat(early.run("init", "--config", file.toString(), "--timeout", "100ms"))
        .isEqualTo(ExitCode.NO_QUORUM);
    assertThat(early.err()).contains("Nothing was changed").contains("n3 (127.0.0.1:");

    start("n3");
    Path other =
        Files.writeString(
            temp.resolve("other.yaml"),
            Files.readString(file).replace("nodes: [n1, n2, n3]", "nodes: [n1, n2]"));
    CommandRun wrong = new CommandRun();
    assertThat(wrong.run("init", "--config", other.toString()))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(wrong.err()).contains("runs with another cluster file");
    Files.writeString(other, Files.readString(file).replace("cluster: new", "cluster: old"));
    assertThat(wrong.run("init", "--config", other.toString()))
        .isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(wrong.err()).contains("belongs to the cluster new-");

    CommandRun first = new CommandRun();
    assertThat(first.run("init", "--config", file.toString())).as(first.err()).isZero();
    assertThat(first.out()).contains("is initialised: 3 nodes, groups g1 meta.");
    CommandRun second = new CommandRun();
    assertThat(second.run("init", "--config", file.toString())).isZero();
    assertThat(second.out()).contains("is already initialised; nothing was changed.");

    try (MetaConnection connection =
        new MetaConnection(FileLayout.of(config), resources.network())) {
      awaitMembersInMeta(connection.store(), 1, 2, 3);
      // Simulates a leader that re-added n3, but stopped before recording that in the metadata
      // group.
      Members before =
          Members.newBuilder()
              .setIndex(1)
              .addMembers(Member.newBuilder().setNode(1))
              .addMembers(Member.newBuilder().setNode(2))
              .build();
      MetaLayout.updateMembers(connection.store(), 1, before).join();
      // The exit code is ignored: the command fails for n3, the metadata group's only member.
      new CommandRun().run("step-down", leaderOfG1(), "--config", file.toString());
      awaitMembersInMeta(connection.store(), 1, 2, 3);
      CommandRun change = new CommandRun();
      assertThat(change.run("members", "remove", "g1", "n3", "--config", file.toString()))
          .as(change.err())
          .isZero();
      awaitMembersInMeta(connection.store(), 1, 2);
    }
    // n3 is the metadata group's only member.
    stop("n3");
    try (FlotillaClient client =
        FlotillaClient.connect(config.node(1).grpc().advertise().toString())) {
      client.put("greeting", "hello");
      assertThat(client.get("greeting").map(StoredValue::text)).contains("hello");
    }
    start("n3");
    stop("n1");
    stop("n2");
    CommandRun without = new CommandRun();
    assertThat(without.run("init", "--config", file.toString(), "--timeout", "1s"))
        .isEqualTo(ExitCode.NO_QUORUM);
    assertThat(without.err()).contains("is already initialised").contains("no leader of g1");
  }

  @Test
  void aNodeFollowsMetaToOtherNodesAndStillPublishesItsMembers() throws IOException {
    Files.writeString(
        file,
        Files.readString(file)
                .replace("nodes: [n1, n2, n3]", "nodes: [n1, n2]")
                .replace("{name: n2,", "{name: n2, join: [meta],")
            + "bootstrap: true\n");
    config = ClusterYaml.read(file, Overrides.none());
    List.of("n1", "n2", "n3").forEach(this::start);
    ManagedChannel n1 =
        ManagedChannelBuilder.forTarget(config.node(1).grpc().advertise().toString())
            .usePlaintext()
            .build();
    try (MetaConnection connection =
        new MetaConnection(FileLayout.of(config), resources.network())) {
      awaitMembersInMeta(connection.store(), 1, 2);
      members("add", "meta", "n2");
      Awaitility.await().until(() -> membersOfMeta(n1), known -> known.contains(2));
      members("remove", "meta", "n3");
      Awaitility.await().until(() -> membersOfMeta(n1), List.of(2)::equals);
      stop("n3");
      members("remove", "g1", "n2");
      awaitMembersInMeta(connection.store(), 1);
    } finally {
      n1.shutdownNow();
    }
  }

  @Test
  void theAdviceNamesDeadNodesAsTheClusterFileDoes() throws IOException {
    Files.writeString(file, Files.readString(file).replace("n3", "berlin-3"));
    CommandRun status = new CommandRun();
    assertThat(status.run("status", "--config", file.toString())).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(status.out()).contains("start berlin-3").doesNotContain("n3");
  }

  private void members(String change, String group, String node) {
    CommandRun run = new CommandRun();
    assertThat(run.run("members", change, group, node, "--config", file.toString()))
        .as(run.err())
        .isZero();
  }

  private static List<Integer> membersOfMeta(ManagedChannel node) {
    return ClientGrpc.newBlockingStub(node)
        .layout(LayoutRequest.getDefaultInstance())
        .getGroups(1)
        .getMembers()
        .getMembersList()
        .stream()
        .map(Member::getNode)
        .toList();
  }

  private String leaderOfG1() {
    try (ClusterConnection cluster = new ClusterConnection(config, Duration.ofSeconds(5), false)) {
      return Objects.requireNonNull(cluster.fetchView().group(1).orElseThrow().leader())
          .node()
          .name();
    }
  }

  private void stop(String name) throws IOException {
    Objects.requireNonNull(nodes.remove(name)).join().shutdown(STOP_MILLIS);
  }

  /** Otherwise a second g1 would be bootstrapped on n1 to n3, alongside the one on n4. */
  @Test
  void aGroupThatOnlyLaterMembersHaveIsNotBootstrappedAgain() {
    ReplicaStatus.Builder there =
        ReplicaStatus.newBuilder()
            .setGroup(1)
            .setGroupName("g1")
            .setCommitIndex(9)
            .setMembershipIndex(5)
            .addMembers(MemberStatus.newBuilder().setNode(4).setVoter(true));
    Map<String, NodeAnswer> answers = new TreeMap<>();
    answers.put("a:4", answer(4, there));
    for (int node = 1; node <= 3; node++) {
      answers.put("a:" + node, answer(node, ReplicaStatus.newBuilder().setGroup(1)));
    }
    assertThat(InitCommand.groupHeldOnlyByLaterMembers(config, view(answers))).contains("g1");
    answers.put("a:2", answer(2, there));
    assertThat(InitCommand.groupHeldOnlyByLaterMembers(config, view(answers))).isEmpty();
  }

  @Test
  void nodesOnWhichARestoreHasBegunAreNotBootstrapped() {
    NodeStatus.Builder node = NodeStatus.newBuilder().setNode(1);
    InitCommand.requireNoRestore(view(Map.of("a:1", new NodeAnswer.Answered(node.build()))));
    ClusterView restoring =
        view(Map.of("a:1", new NodeAnswer.Answered(node.setGeneration(7).build())));
    assertThatThrownBy(() -> InitCommand.requireNoRestore(restoring))
        .hasMessage("Nothing was changed: a restore has started on these nodes.");
  }

  @Test
  void nodesOfDifferentReleasesCauseAWarning() {
    assertThat(
            InitCommand.mixedReleasesWarning(
                view(Map.of("a:1", knowing(1, 7), "a:2", knowing(2, 7)))))
        .isEmpty();
    assertThat(
            InitCommand.mixedReleasesWarning(
                    view(Map.of("a:1", knowing(1, 7), "a:2", knowing(2, 6))))
                .orElseThrow())
        .contains("0.5 and 0.6");
  }

  private static NodeAnswer knowing(int node, int level) {
    return new NodeAnswer.Answered(
        NodeStatus.newBuilder().setNode(node).setNewestLevel(level).build());
  }

  private static ClusterView view(Map<String, NodeAnswer> answers) {
    return ClusterView.of(ClusterView.EMPTY, 0, List.of(), answers);
  }

  private static NodeAnswer answer(int node, ReplicaStatus.Builder replica) {
    return new NodeAnswer.Answered(
        NodeStatus.newBuilder().setNode(node).addReplicas(replica).build());
  }

  private static void awaitMembersInMeta(MetaStore meta, Integer... nodes) {
    Awaitility.await("members of g1 in meta")
        .atMost(Duration.ofSeconds(60))
        .ignoreException(CompletionException.class) // while meta has no leader
        .until(
            () -> {
              Optional<MetaCopy.Entry> entry = meta.get("layout/groups/1").join();
              return entry.isEmpty()
                  ? List.of()
                  : GroupLayout.parseFrom(entry.get().value())
                      .getMembers()
                      .getMembersList()
                      .stream()
                      .map(Member::getNode)
                      .toList();
            },
            List.of(nodes)::equals);
  }
}
