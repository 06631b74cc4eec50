package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.MemberChangeListener;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.transport.SecretCheck;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class NodeHttpTest {
  private static final String METERS = "flotilla_wal_fsync_duration_seconds_count{node=\"n1\"} 3\n";

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final FakeNode node = new FakeNode();
  private final HttpClient http = HttpClient.newHttpClient();
  private volatile String stateAtLeader = "replicate";
  private NodeHttp server;

  @BeforeEach
  void start() throws IOException {
    ClusterConfig config = new LocalLayout(FreePorts.base(), 1, 3).config("c", Path.of("/unused"));
    CurrentLayout layout = CurrentLayout.of(config);
    server =
        new NodeHttp(
            () -> layout,
            config.node(1),
            node,
            new CatchUpCheck(this::leader),
            () -> METERS,
            null,
            new NodeHttpAccess(config, null, null, () -> SecretCheck.Mode.OPEN));
  }

  private CompletableFuture<Optional<NodeStatus>> leader(int id) {
    NodeStatus.Builder leader = NodeStatus.newBuilder().setNode(id);
    leader
        .addReplicasBuilder()
        .setGroup(node.replica.getGroup())
        .setTerm(node.replica.getTerm())
        .addPeersBuilder()
        .setNode(1)
        .setState(stateAtLeader);
    return CompletableFuture.completedFuture(Optional.of(leader.build()));
  }

  @AfterEach
  void stop() {
    server.close();
    http.shutdownNow();
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private JsonNode json(String path) throws Exception {
    HttpResponse<String> response = send("GET", path);
    assertThat(response.statusCode()).isEqualTo(200);
    return JSON.readTree(response.body());
  }

  @Test
  void theFirstHostedGroupStandsAtTheTopOfRaftStatus() throws Exception {
    JsonNode status = json("/raft/status");
    assertThat(status.path("state").asString()).isEqualTo("FOLLOWER");
    assertThat(status.path("term").asLong()).isEqualTo(7);
    assertThat(status.path("leader").asString()).isEqualTo("n2");
    assertThat(status.path("timeSinceLastHeartbeat").asLong()).isEqualTo(12);
    assertThat(status.path("commitIndex").asLong()).isEqualTo(100);
    assertThat(status.path("appliedIndex").asLong()).isEqualTo(99);
    assertThat(status.path("lastLogIndex").asLong()).isEqualTo(101);
    assertThat(status.path("groups")).hasSize(1);
  }

  @Test
  void raftStatusDescribesEachReplica() throws Exception {
    node.replica =
        node.replica.toBuilder()
            .setRole(Role.ROLE_LEADER)
            .setLeader(1)
            .addAllVoters(List.of(1, 2))
            .addLearners(12)
            .setSnapshotsInstalled(4)
            .setCompactions(5)
            .build();
    JsonNode status = json("/raft/status?hash=true");
    assertThat(status.path("node").asString()).isEqualTo("n1");
    assertThat(status.path("cluster").asString()).isEqualTo("c");
    assertThat(status.path("pid").asLong()).isEqualTo(ProcessHandle.current().pid());
    JsonNode expected =
        JSON.readTree(
            """
            {"group": "g1", "state": "LEADER", "membership": "MEMBER", "term": 7, "leader": "n1",
             "commitIndex": 100, "appliedIndex": 99, "lastLogIndex": 101,
             "voters": ["n1", "n2"], "learners": ["n12"], "changing": false,
             "stateHash": "ffffffffffffffff", "snapshotsInstalled": 4, "compactions": 5}
            """);
    for (String field : expected.propertyNames()) {
      assertThat(status.path("groups").path(0).path(field).toString())
          .as(field)
          .isEqualTo(expected.path(field).toString());
    }

    node.replica = node.replica.toBuilder().clearLeader().setMembershipSettled(false).build();
    JsonNode changing = json("/raft/status").path("groups").path(0);
    assertThat(changing.path("leader").isNull()).isTrue();
    assertThat(changing.path("changing").asBoolean()).isTrue();
  }

  @Test
  void aNodeThatNeverHeardALeaderSaysSo() throws Exception {
    node.replica = node.replica.toBuilder().clearSinceLeaderContactMillis().build();
    JsonNode status = json("/raft/status");
    assertThat(status.has("timeSinceLastHeartbeat")).isTrue();
    assertThat(status.path("timeSinceLastHeartbeat").isNull()).isTrue();
  }

  @Test
  void theStateIsHashedOnRequestOnly() throws Exception {
    assertThat(json("/raft/status").path("stateHash").isNull()).isTrue();
    assertThat(node.hashesAsked).isZero();
    assertThat(json("/raft/status?hash=true").path("stateHash").asString())
        .isEqualTo("ffffffffffffffff");
  }

  @Test
  void silentConnectionsDoNotKeepProbesOut() throws Exception {
    List<Socket> silent = new ArrayList<>();
    try {
      for (int i = 0; i < 3 * HttpPort.MAX_CONNECTIONS; i++) {
        silent.add(new Socket("127.0.0.1", server.port()));
      }
      assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
      assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
      silent.getFirst().setSoTimeout(10_000);
      assertThat(silent.getFirst().getInputStream().read()).as("closed").isEqualTo(-1);
    } finally {
      for (Socket each : silent) {
        each.close();
      }
    }
  }

  @Test
  @Tag("slow")
  void requestsThatTakeLongLeaveRoomForProbes() throws Exception {
    CompletableFuture<NodeStatus> hangs = new CompletableFuture<>();
    node.answer = hangs;
    List<CompletableFuture<HttpResponse<String>>> slow = new ArrayList<>();
    for (int i = 0; i < 2 * HttpPort.MAX_ACTIVE_REQUESTS; i++) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/status"))
              .build();
      slow.add(http.sendAsync(request, HttpResponse.BodyHandlers.ofString()));
    }
    assertThat(slow).anySatisfy(each -> assertThat(each.join().statusCode()).isEqualTo(503));
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
    node.answer = null;
    hangs.complete(node.status(false).join());
    slow.forEach(CompletableFuture::join);
  }

  private Socket say(String line) throws IOException {
    Socket socket = new Socket("127.0.0.1", server.port());
    socket.setSoTimeout(10_000);
    socket.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  @Test
  void commandsThatTakeLongLeaveRoomForProbes() throws Exception {
    List<Socket> slow = new ArrayList<>();
    try {
      for (int i = 0; i < HttpPort.MAX_ACTIVE_REQUESTS; i++) {
        slow.add(say("GET a\n"));
      }
      await().until(() -> node.submitted.get() == HttpPort.MAX_ACTIVE_REQUESTS);
      for (int i = HttpPort.MAX_ACTIVE_REQUESTS; i < HttpPort.MAX_CONNECTIONS; i++) {
        slow.add(say("GET a\n"));
        assertThat(slow.getLast().getInputStream().readAllBytes())
            .asString()
            .startsWith("{\"error\":\"OVERLOADED\",\"outcome\":\"not_applied\"");
      }
      assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
    } finally {
      for (Socket each : slow) {
        each.close();
      }
    }
  }

  /** Lines that never end could otherwise fill the memory of all nodes of a process. */
  @Test
  void fewLongLinesAreInMemory() throws Exception {
    List<Socket> unfinished = new ArrayList<>();
    String large = "SET a " + "x".repeat(100_000);
    try {
      for (int i = 0; i < HttpPort.MAX_LARGE_BUFFERS; i++) {
        unfinished.add(say(large));
      }
      try (Socket next = say(large + "\n")) {
        assertThat(next.getInputStream().readAllBytes())
            .asString()
            .startsWith("{\"error\":\"OVERLOADED\",\"outcome\":\"not_applied\"");
      }
      int before = node.submitted.get();
      unfinished.add(say("SET a x\n"));
      await().until(() -> node.submitted.get() > before);
    } finally {
      for (Socket each : unfinished) {
        each.close();
      }
    }
  }

  @Test
  void anAnswerIsWhatItsTypeSays() throws Exception {
    assertThat(send("GET", "/status").headers().firstValue("X-Content-Type-Options"))
        .contains("nosniff");
  }

  @Test
  void aGroupWithoutSlotsIsNotReady() throws Exception {
    node.replica = node.replica.toBuilder().setOutOfService("owns no slots").build();
    HttpResponse<String> response = send("GET", "/readyz");
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).isEqualTo("g1 owns no slots\n");
  }

  @Test
  void membersAreNamedWithTheirAddresses() throws Exception {
    JsonNode cluster = json("/cluster");
    assertThat(cluster.path("leader").asString()).isEqualTo("n2");
    assertThat(cluster.path("members")).hasSize(4);
    assertThat(cluster.path("changing").asBoolean()).isFalse();
    // n12 is a member of the group, but is not in the cluster file.
    assertThat(cluster.path("members").get(3).path("name").asString()).isEqualTo("n12");
    assertThat(cluster.path("members").get(3).path("grpc").asString()).isEqualTo("127.0.0.1:7012");
    assertThat(cluster.path("members").get(3).path("voter").asBoolean()).isFalse();
    assertThat(cluster.path("members").get(2).path("name").asString()).isEqualTo("n3");
    assertThat(cluster.path("members").get(2).path("grpc").asString()).startsWith("127.0.0.1:");
    assertThat(json("/status").path("uptime").asLong()).isEqualTo(5);
  }

  @Test
  void aReplicaWithoutALeaderIsNotReady() throws Exception {
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
    node.replica = node.replica.toBuilder().setLeader(0).build();
    HttpResponse<String> response = send("GET", "/readyz");
    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).isEqualTo("g1 has no leader\n");
    assertThat(send("GET", "/livez").statusCode()).isEqualTo(200);
  }

  @Test
  void aReplicaIsReadyOnceItHasCaughtUpAndStaysSoUntilItLosesItsLeader() throws Exception {
    stateAtLeader = "snapshot";
    assertThat(send("GET", "/readyz").body()).isEqualTo("g1 is catching up\n");
    stateAtLeader = "replicate";
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
    stateAtLeader = "snapshot";
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);

    node.replica = node.replica.toBuilder().setLeader(0).build();
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(503);
    node.replica = node.replica.toBuilder().setLeader(2).build();
    assertThat(send("GET", "/readyz").body()).isEqualTo("g1 is catching up\n");
  }

  @Test
  void aReplicaWhoseVoteDoesNotCountIsNotReady() throws Exception {
    node.replica =
        node.replica.toBuilder()
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_JOINING)
            .build();
    assertThat(send("GET", "/readyz").body()).isEqualTo("g1 waits to be added\n");
    node.replica =
        node.replica.toBuilder()
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
            .setRole(Role.ROLE_LEARNER)
            .build();
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(503);
  }

  /** A node that was started with {@code --join} keeps a replica that the planner has moved. */
  @Test
  void aReplicaThatHasLeftItsGroupDoesNotKeepTheNodeFromBeingReady() throws Exception {
    node.replica =
        node.replica.toBuilder()
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_REMOVED)
            .setLeader(0)
            .build();
    assertThat(send("GET", "/readyz").statusCode()).as("the layout names it").isEqualTo(503);
    node.replica = node.replica.toBuilder().setGroup(77).build();
    assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void aPageOfAnotherSitePressesNoButton() throws Exception {
    HttpRequest foreign =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/step-down"))
            .header("Origin", "http://elsewhere.test")
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      assertThat(http.send(foreign, HttpResponse.BodyHandlers.ofString()).statusCode())
          .isEqualTo(403);
    }
  }

  /**
   * DNS rebinding: an attacker can point a host name at this node, and a page under that name could
   * then send any request.
   */
  @Test
  void aPageUnderANameOfItsOwnNeitherReadsNorWrites() throws Exception {
    for (String line : List.of("GET /status", "SET /key", "POST /step-down")) {
      try (Socket socket = say(line + " HTTP/1.1\r\nHost: evil.example:8081\r\n\r\n")) {
        assertThat(socket.getInputStream().readAllBytes())
            .asString()
            .startsWith("HTTP/1.1 421")
            .contains("evil.example is not listed");
      }
    }
    assertThat(node.submitted).hasValue(0);
  }

  @Test
  void steppingDownSaysWhoTookOver() throws Exception {
    HttpResponse<String> nothing = send("POST", "/step-down");
    assertThat(nothing.statusCode()).isEqualTo(409);
    node.transfers =
        List.of(
            TransferLeadershipReply.Transfer.newBuilder()
                .setGroup(1)
                .setDone(true)
                .setLeader(3)
                .build());
    HttpResponse<String> done = send("POST", "/step-down");
    assertThat(done.statusCode()).isEqualTo(200);
    assertThat(JSON.readTree(done.body()).path("transfers").get(0).path("leader").asString())
        .isEqualTo("n3");
    assertThat(node.audited).hasSize(2);
    assertThat(node.audited.getLast())
        .contains("/127.0.0.1:", "transfer every leadership", "node 3");
  }

  @Test
  void metricsAreInPrometheusForm() throws Exception {
    HttpResponse<String> metrics = send("GET", "/metrics");
    assertThat(metrics.headers().firstValue("Content-Type"))
        .hasValueSatisfying(type -> assertThat(type).startsWith("text/plain; version=0.0.4"));
    assertThat(metrics.body().lines())
        .contains(
            "# TYPE flotilla_raft_term gauge",
            "flotilla_raft_term{group=\"g1\",node=\"n1\"} 7.0",
            "flotilla_wal_fsync_duration_seconds_count{node=\"n1\"} 3");
  }

  @Test
  void metricsOfPeersEndWithTheLeadership() throws Exception {
    ReplicaStatus follower = node.replica;
    node.replica =
        follower.toBuilder()
            .setRole(Role.ROLE_LEADER)
            .setElections(3)
            .addPeers(PeerProgress.newBuilder().setNode(2).setMatchIndex(90))
            .build();
    assertThat(send("GET", "/metrics").body().lines())
        .contains(
            "# TYPE flotilla_build_info gauge",
            "# TYPE flotilla_raft_elections_total counter",
            "flotilla_raft_elections_total{group=\"g1\",node=\"n1\"} 3.0",
            "flotilla_raft_peer_lag_entries{group=\"g1\",node=\"n1\",peer=\"n2\"} 11.0");
    node.replica = follower;
    assertThat(send("GET", "/metrics").body())
        .contains("flotilla_raft_term")
        .doesNotContain("flotilla_raft_peer_");
  }

  @Test
  void wrongPathsAndMethodsAreAnsweredAsSuch() throws Exception {
    assertThat(send("GET", "/nothing").statusCode()).isEqualTo(404);
    HttpResponse<String> wrong = send("GET", "/step-down");
    assertThat(wrong.statusCode()).isEqualTo(405);
    assertThat(wrong.headers().firstValue("Allow")).contains("POST");
    assertThat(send("DELETE", "/status").statusCode()).isEqualTo(405);
    HttpResponse<String> options = send("OPTIONS", "/status");
    assertThat(options.statusCode()).isEqualTo(200);
    assertThat(options.headers().firstValue("Allow")).contains("GET");
  }

  private static MemberStatus member(int node) {
    return MemberStatus.newBuilder()
        .setNode(node)
        .setVoter(true)
        .setAddress("127.0.0.1:" + (7_000 + node))
        .build();
  }

  static final class FakeNode implements NodeHandler {
    final AtomicInteger submitted = new AtomicInteger();
    volatile int hashesAsked;
    volatile @Nullable CompletableFuture<NodeStatus> answer;
    final List<String> audited = new CopyOnWriteArrayList<>();
    volatile List<TransferLeadershipReply.Transfer> transfers = List.of();
    volatile ReplicaStatus replica =
        ReplicaStatus.newBuilder()
            .setGroup(1)
            .setGroupName("g1")
            .setRole(Role.ROLE_FOLLOWER)
            .setTerm(7)
            .setLeader(2)
            .setSinceLeaderContactMillis(12)
            .setCommitIndex(100)
            .setAppliedIndex(99)
            .setLastIndex(101)
            .setStateHash(-1)
            .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
            .setMembershipSettled(true)
            .addMembers(member(1))
            .addMembers(member(2))
            .addMembers(member(3))
            .addMembers(member(12).toBuilder().setVoter(false))
            .build();

    @Override
    public CompletableFuture<NodeStatus> status(boolean stateHash) {
      hashesAsked += stateHash ? 1 : 0;
      CompletableFuture<NodeStatus> held = answer;
      if (held != null) {
        return held;
      }
      return CompletableFuture.completedFuture(
          NodeStatus.newBuilder()
              .setNode(1)
              .setName("n1")
              .setUptimeMillis(5)
              .addReplicas(replica)
              .build());
    }

    @Override
    public void audit(String caller, String command, String result) {
      audited.add(caller + " " + command + " " + result);
    }

    @Override
    public void submit(ClientChannel channel, RequestBatch batch) {
      submitted.incrementAndGet(); // and never answers
    }

    @Override
    public CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
      return status(false);
    }

    @Override
    public void changeMembers(ChangeMembersRequest request, MemberChangeListener listener) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<TransferLeadershipReply> transferLeadership(
        TransferLeadershipRequest request) {
      return CompletableFuture.completedFuture(
          TransferLeadershipReply.newBuilder().addAllTransfers(transfers).build());
    }
  }
}
