package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests in-process nodes that follow the layout in the metadata group while the cluster file stays
 * unchanged.
 */
@Tag("slow")
final class GrowingClusterTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path temp;

  private final Map<Integer, NodeInstance> nodes = new TreeMap<>();
  private final List<String> fatal = new CopyOnWriteArrayList<>();
  private final int base = FreePorts.base();
  private ClusterConfig file;
  private NodeResources resources;
  private MetaConnection meta;
  private GrpcClusterAdmin admin;
  private ClusterOperations operations;

  @BeforeEach
  void startOneNode() throws IOException {
    file = new LocalLayout(base, 1, 1).config("growing", temp);
    resources = NodeResources.create(file, file.nodes());
    start(file.node(1));
    meta = new MetaConnection(FileLayout.of(file), resources.network());
    admin = new GrpcClusterAdmin(resources.network());
    operations =
        new ClusterOperations(
            StateStore.backedBy(meta.store()),
            new AdminNodeCalls(admin),
            System::currentTimeMillis);
    awaitState(state -> state.nodes().get(1).getIncarnation() != 0);
    file = file.withBootstrap(false);
  }

  @AfterEach
  void stopAll() throws IOException {
    meta.close();
    admin.close();
    for (int id : List.copyOf(nodes.keySet())) {
      stop(id);
    }
    resources.close();
    assertThat(fatal).isEmpty();
  }

  private ClusterConfig.Node newNode(int id, int port, String folder) {
    return new ClusterConfig.Node(
            id,
            "n" + id,
            ClusterConfig.Endpoint.of(new HostPort("127.0.0.1", base - 1_080 + port)),
            ClusterConfig.Endpoint.of(new HostPort("127.0.0.1", base + port)),
            temp.resolve(folder))
        .withZone("b");
  }

  private NodeInstance instance(ClusterConfig.Node node) throws IOException {
    return new NodeInstance(file.with(node), node, resources, false, (_, why, _) -> fatal.add(why));
  }

  private void start(ClusterConfig.Node node) throws IOException {
    nodes.put(node.id(), instance(node));
  }

  private void stop(int id) throws IOException {
    nodes.remove(id).shutdown(1_000);
  }

  private ClusterState awaitState(Predicate<ClusterState> condition) {
    return await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() -> StateStore.backedBy(meta.store()).read().join(), condition);
  }

  private static String say(ClusterConfig.Node node, String line) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", node.http().listen().port())) {
      socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aNodeThatNoFileNamesTakesOverAllGroupsAndTheRemovedOneStops() throws Exception {
    await().atMost(PATIENCE).until(() -> say(file.node(1), "SET a 1").contains("OK"));
    ClusterConfig.Node second = newNode(2, 2, "n2");
    start(second);
    assertThat(awaitState(state -> state.nodes().containsKey(2)).nodes().get(2).getZone())
        .isEqualTo("b");

    operations.removeNode("n1", ChangeOptions.DEFAULT).join();
    assertThat(nodes.get(1).stopRequested().get(PATIENCE.toSeconds(), TimeUnit.SECONDS).removed())
        .isTrue();
    stop(1);
    assertThatThrownBy(() -> instance(file.node(1))).hasMessageContaining("n1 was removed");

    // The file lists no running node, so n2 must find the metadata group from its stored layout.
    stop(2);
    start(second);
    await().atMost(PATIENCE).until(() -> say(second, "GET a").contains("\"1\""));
  }

  @Test
  void aGroupIsFoundedWithoutARestartSurvivesOneAndIsDeleted() throws Exception {
    operations
        .addGroup(new NewGroup("events", "mvcc", 0, List.of("n1")), ChangeOptions.DEFAULT)
        .join();
    int id =
        awaitState(state ->
                state.groupNamed("events").orElseThrow().getState()
                    == GroupState.GROUP_STATE_ACTIVE)
            .groupNamed("events")
            .orElseThrow()
            .getId();
    stop(1);
    start(file.node(1));
    Path folder = file.node(1).directory().resolve("groups/g" + id);
    await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() ->
            new AdminNodeCalls(admin)
                    .status(1, file.node(1).grpcAddress())
                    .join()
                    .orElseThrow()
                    .getReplicasList()
                    .stream()
                    .anyMatch(replica -> replica.getGroup() == id && replica.getLeader() == 1));
    assertThat(folder).isDirectory();

    awaitState(_ -> true);
    operations.removeGroup("events", true, ChangeOptions.DEFAULT).join();
    await().atMost(PATIENCE).until(() -> !Files.exists(folder));
  }

  @Test
  void aSecondNodeWithTheSameNumberIsRefusedWhileTheFirstRuns() throws Exception {
    ClusterConfig.Node first = newNode(2, 2, "n2");
    start(first);
    awaitState(state -> state.nodes().containsKey(2));
    nodes.put(-2, instance(newNode(2, 3, "twin")));
    assertThat(nodes.get(-2).stopRequested().get(PATIENCE.toSeconds(), TimeUnit.SECONDS).message())
        .contains("The id 2 belongs to n2, which runs at " + first.grpcAddress());
    assertThat(awaitState(_ -> true).nodes().get(2).getAddress()).isEqualTo(first.grpcAddress());
  }
}
