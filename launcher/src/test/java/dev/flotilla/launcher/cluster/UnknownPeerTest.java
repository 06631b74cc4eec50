package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.Readiness;
import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.raft.v1.Heartbeat;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.testing.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An unknown peer that reaches the nodes' ports cannot harm the cluster. */
@Tag("slow")
class UnknownPeerTest {
  private static final int UNKNOWN_NODE = 999;
  private static final byte[] VALUE = "good".getBytes(StandardCharsets.UTF_8);

  /** Long election timeouts, so that a pause on a busy machine does not change the leader. */
  private static final Overrides PATIENT =
      Overrides.of(
          List.of("timings.election-timeout-min=6s", "timings.election-timeout-max=9s"), Map.of());

  private static final Map<Integer, ManagedChannel> CHANNELS = new ConcurrentHashMap<>();

  @TempDir private static Path temp;

  private static ClusterConfig config;
  private static JvmCluster cluster;
  private static Network network;

  private ReplicaStatus before = ReplicaStatus.getDefaultInstance();

  @BeforeAll
  static void start() throws Exception {
    config =
        new DataDirectory(Files.createDirectory(temp.resolve("data")))
            .prepare(new LocalLayout(FreePorts.base(), 1, 3), PATIENT);
    cluster =
        JvmCluster.start(
            config,
            false,
            BalancerInstance.DashboardOptions.NONE,
            (exitCode, reason, cause) -> fail("fatal " + exitCode + ": " + reason, cause));
    network = new Network(1);
    assertThat(Readiness.await(config, Duration.ofSeconds(60), () -> false, _ -> {}).missing())
        .isEmpty();
    client().write("k", VALUE);
  }

  @AfterAll
  static void stop() {
    CHANNELS.values().forEach(ManagedChannel::shutdownNow);
    network.close();
    cluster.stop(Duration.ofSeconds(10));
  }

  @BeforeEach
  void setUp() {
    before = replica(1);
  }

  @AfterEach
  void theClusterIsAsItWas() {
    assertThat(client().read("k").body()).isEqualTo(VALUE);
    for (int node = 1; node <= 3; node++) {
      assertThat(replica(node).getTerm()).isEqualTo(before.getTerm());
      assertThat(replica(node).getLeader()).isEqualTo(before.getLeader());
      assertThat(replica(node).getVotersList()).isEqualTo(before.getVotersList());
    }
  }

  @Test
  void aClientCannotTakeTheSlotsAway() throws Exception {
    for (long epoch : new long[] {2, Long.MAX_VALUE}) {
      Command command =
          Command.newBuilder().setAssignSlots(AssignSlots.newBuilder().setEpoch(epoch)).build();
      CompletableFuture<ReplyBatch> replies = new CompletableFuture<>();
      StreamObserver<RequestBatch> requests =
          ClientGrpc.newStub(channel(before.getLeader())).exchange(first(replies));
      requests.onNext(
          RequestBatch.newBuilder()
              .setClusterId(config.clusterId())
              .setLevel(Levels.NEWEST)
              .addRequests(
                  Request.newBuilder().setId(1).setGroup(1).setCommand(command.toByteString()))
              .build());
      ReplyBatch reply = replies.get(20, TimeUnit.SECONDS);
      requests.onCompleted();
      assertThat(CommandResult.parseFrom(reply.getReplies(0).getResult()).getStatus())
          .isEqualTo(Status.STATUS_INVALID);
    }
  }

  @Test
  void anUnknownNodeCannotLead() throws Exception {
    for (long term : new long[] {before.getTerm(), before.getTerm() + 1, Long.MAX_VALUE}) {
      for (int node = 1; node <= 3; node++) {
        heartbeat(node, term);
      }
    }
  }

  /**
   * Sends a heartbeat from the unknown node, and waits until the receiver has consumed the stream.
   */
  private static void heartbeat(int to, long term) throws Exception {
    CompletableFuture<MessageBatch> greeted = new CompletableFuture<>();
    CompletableFuture<Void> ended = new CompletableFuture<>();
    StreamObserver<MessageBatch> messages =
        PeerGrpc.newStub(channel(to))
            .messages(
                new StreamObserver<>() {
                  @Override
                  public void onNext(MessageBatch message) {
                    greeted.complete(message);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    greeted.completeExceptionally(failure);
                    ended.complete(null);
                  }

                  @Override
                  public void onCompleted() {
                    ended.complete(null);
                  }
                });
    Hello hello =
        Hello.newBuilder()
            .setClusterId(config.clusterId())
            .setNode(UNKNOWN_NODE)
            .setIncarnation(7)
            .setProtocolVersion(Levels.NEWEST)
            .setToNode(to)
            .build();
    messages.onNext(MessageBatch.newBuilder().setHello(hello).build());
    greeted.get(20, TimeUnit.SECONDS);
    messages.onNext(
        MessageBatch.newBuilder()
            .addMessages(
                RaftMessage.newBuilder()
                    .setGroup(1)
                    .setFrom(UNKNOWN_NODE)
                    .setTo(to)
                    .setTerm(term)
                    .setHeartbeat(Heartbeat.newBuilder().setRound(1)))
            .build());
    messages.onCompleted();
    ended.get(20, TimeUnit.SECONDS);
  }

  @Test
  void theLeaderDoesNotDialWhatSomebodyNames() throws Exception {
    try (ServerSocket trap = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Iterator<ChangeMembersProgress> steps =
          AdminGrpc.newBlockingStub(channel(before.getLeader()))
              .withDeadlineAfter(30, TimeUnit.SECONDS)
              .changeMembers(
                  ChangeMembersRequest.newBuilder()
                      .setGroup(1)
                      .setAdd(
                          AddMember.newBuilder()
                              .setNode(UNKNOWN_NODE)
                              .setAddress("127.0.0.1:" + trap.getLocalPort()))
                      .build());
      ChangeMembersProgress end = steps.next();
      assertThat(end.getStage()).isEqualTo(ChangeStage.CHANGE_STAGE_NOT_APPLIED);
      assertThat(end.getMessage()).contains("node 999 is not connected");
      trap.setSoTimeout(1);
      assertThatThrownBy(trap::accept).isInstanceOf(SocketTimeoutException.class);
    }
    StatusRequest withEvents = StatusRequest.newBuilder().setEventsAfter(0).build();
    assertThat(
            AdminGrpc.newBlockingStub(channel(before.getLeader()))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .status(withEvents)
                .getEventsList())
        .as("who, what and result are on record")
        .anySatisfy(event -> {
          assertThat(event.getKind()).isEqualTo(EventKind.EVENT_KIND_ADMIN);
          assertThat(event.getCaller()).startsWith("/127.0.0.1:");
          assertThat(event.getText()).isEqualTo("change the members of group 1");
          assertThat(event.getResult()).contains("node 999 is not connected");
        });
  }

  private static HttpApi client() {
    return new HttpApi(
        URI.create("http://" + config.balancer().advertise()), Duration.ofSeconds(10));
  }

  private static ReplicaStatus replica(int node) {
    return AdminGrpc.newBlockingStub(channel(node))
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .status(StatusRequest.getDefaultInstance())
        .getReplicas(0);
  }

  private static ManagedChannel channel(int node) {
    return CHANNELS.computeIfAbsent(
        node,
        id ->
            network
                .channelBuilder(
                    NodeAddress.parse(config.node(id).grpc().advertise().toString()),
                    network.nextLoop())
                .build());
  }

  private static <T> StreamObserver<T> first(CompletableFuture<T> future) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T message) {
        future.complete(message);
      }

      @Override
      public void onError(Throwable failure) {
        future.completeExceptionally(failure);
      }

      @Override
      public void onCompleted() {}
    };
  }
}
