package dev.flotilla.raft.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeHandler;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Uses real sockets on the loopback interface. */
@Timeout(60)
final class NodeServerTest {
  private static final ClusterLayout LAYOUT = ClusterLayout.newBuilder().setClusterId("c1").build();

  private static final int LONG_MILLIS = 20_000;

  private final Network network = new Network(2);
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeEverything() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
    network.close();
  }

  @Test
  void requestsOfManyThreadsAreAnsweredByAnotherThreadOutOfOrder() throws Exception {
    WorkerNode node = new WorkerNode();
    opened.add(node);
    NodeClient client = client(serve(node));
    int count = 20_000;
    List<CompletableFuture<Reply>> replies = new CopyOnWriteArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int t = 0; t < 8; t++) {
      threads.add(
          Thread.ofVirtual()
              .start(() -> {
                List<CompletableFuture<Reply>> mine = new ArrayList<>();
                for (int i = 0; i < count / 8; i++) {
                  ByteString body = ByteString.copyFromUtf8("v" + i);
                  mine.add(
                      client
                          .command(1, body, LONG_MILLIS)
                          .whenComplete((r, e) -> assertThat(r.getResult()).isEqualTo(body)));
                  if (i % 100 == 99) {
                    mine.forEach(CompletableFuture::join);
                  }
                }
                replies.addAll(mine);
              }));
    }
    for (Thread thread : threads) {
      thread.join();
    }

    assertThat(replies).hasSize(count);
    for (CompletableFuture<Reply> reply : replies) {
      assertThat(reply.get(10, SECONDS).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    }
  }

  @Test
  void aClientLearnsItsRoundTripWithItsFirstRequest() throws Exception {
    WorkerNode node = new WorkerNode();
    opened.add(node);
    NodeClient client = client(serve(node));
    assertThat(client.roundTripNanos()).isZero();

    client.command(1, ByteString.EMPTY, LONG_MILLIS).get(10, SECONDS);

    await().until(() -> client.roundTripNanos() > 0);
    assertThat(node.submitted).hasValue(1);
  }

  @Test
  void aClientOfAnotherClusterIsRefusedAndNothingIsTaken() throws Exception {
    WorkerNode node = new WorkerNode();
    opened.add(node);
    NodeServer server = serve(node);
    NodeClient unknown =
        new NodeClient("127.0.0.1:" + server.port(), NodeClient.Options.of("c2"), network);
    opened.add(unknown);

    Reply reply = unknown.command(1, ByteString.EMPTY, LONG_MILLIS).get(10, SECONDS);

    assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
    assertThat(reply.getMessage()).contains("'c1'").contains("'c2'");
    assertThat(node.submitted).hasValue(0);
  }

  @Test
  void aMalformedRequestIsAnsweredAndTheOthersAreServed() throws Exception {
    WorkerNode node = new WorkerNode();
    opened.add(node);
    RawClient client = new RawClient(serve(node));

    client.send(
        RequestBatch.newBuilder()
            .setClusterId("c1")
            .addRequests(Request.newBuilder().setId(1).setGroup(1))
            .addRequests(Request.newBuilder().setId(2).setCommand(ByteString.EMPTY))
            .addRequests(Request.newBuilder().setId(3).setGroup(1).setCommand(ByteString.EMPTY))
            .build());

    await().until(() -> client.replies.size() == 3);
    assertThat(client.reply(1).getError()).isEqualTo(ErrorCode.ERROR_CODE_MALFORMED);
    assertThat(client.reply(1).getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
    assertThat(client.reply(2).getError()).isEqualTo(ErrorCode.ERROR_CODE_MALFORMED);
    assertThat(client.reply(3).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    assertThat(node.submitted).hasValue(1);
  }

  @Test
  void anOversizedRequestEndsTheStreamAndOthersAreServed() throws Exception {
    WorkerNode node = new WorkerNode();
    opened.add(node);
    NodeServer server = serve(node);
    RawClient rude = new RawClient(server);

    rude.send(
        RequestBatch.newBuilder()
            .setClusterId("c1")
            .addRequests(
                Request.newBuilder()
                    .setId(1)
                    .setGroup(1)
                    .setCommand(ByteString.copyFrom(new byte[9 << 20])))
            .build());

    await().until(() -> rude.failure() != null);
    Reply other = client(server).command(1, ByteString.EMPTY, LONG_MILLIS).get(10, SECONDS);
    assertThat(other.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  @Test
  void aPortInUseIsNamed() throws Exception {
    NodeServer first = serve(new WorkerNode());

    assertThatThrownBy(() -> serve(new WorkerNode(), first.port()))
        .isInstanceOf(IOException.class)
        .hasMessage("cannot listen on 127.0.0.1:" + first.port() + ": the port is in use");
  }

  @Test
  void aHostThatIsNotThisMachineIsNamed() {
    assertThatThrownBy(() ->
            NodeServer.start(
                new NodeAddress("192.0.2.1", 0),
                () -> LAYOUT,
                transport(),
                new WorkerNode(),
                network,
                false))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot listen on 192.0.2.1:0");
  }

  @Test
  void adminCallsReturnTheStatusAndPropagateErrors() throws Exception {
    NodeServer server = serve(new WorkerNode());
    ManagedChannel channel = channel(server);
    AdminGrpc.AdminBlockingStub admin = AdminGrpc.newBlockingStub(channel);

    NodeStatus status =
        admin.withDeadlineAfter(10, SECONDS).status(StatusRequest.getDefaultInstance());
    assertThat(status.getName()).isEqualTo("n7");

    assertThatThrownBy(() ->
            admin
                .withDeadlineAfter(10, SECONDS)
                .transferLeadership(TransferLeadershipRequest.getDefaultInstance()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("no such group");
  }

  @Test
  void closingFlushesRepliesAndEndsUnansweredRequestsAsUnknown() throws Exception {
    List<ClientChannel> channels = new CopyOnWriteArrayList<>();
    NodeServer server = serve(new HoldingNode(channels));
    NodeClient client = client(server);
    CompletableFuture<Reply> answered = client.command(1, ByteString.EMPTY, LONG_MILLIS);
    await().until(() -> channels.size() == 1);
    CompletableFuture<Reply> silent = client.command(1, ByteString.EMPTY, LONG_MILLIS);
    await().until(() -> channels.size() == 2);
    // Ids count from one on every stream.
    channels
        .getFirst()
        .reply(Reply.newBuilder().setId(1).setOutcome(Outcome.OUTCOME_APPLIED).build());

    server.close();

    assertThat(answered.get(10, SECONDS).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    assertThat(silent.get(10, SECONDS).getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
  }

  @Test
  void malformedUnknownAndOversizedCallsAreRefusedAndCounted() throws Exception {
    NodeServer server = serve(new WorkerNode());
    ManagedChannel channel =
        network
            .channelBuilder(new NodeAddress("127.0.0.1", server.port()), network.nextLoop())
            .build();
    opened.add(channel::shutdownNow);
    byte[] nonsense = {(byte) 0xff, (byte) 0xff, (byte) 0xff};
    assertRefused(channel, ClientGrpc.getExchangeMethod().getFullMethodName(), nonsense);
    assertRefused(channel, "flotilla.client.v1.Client/NoSuchMethod", nonsense);
    byte[] oversized = new byte[Network.MAX_SERVER_INBOUND_BYTES + 1];
    assertRefused(channel, ClientGrpc.getExchangeMethod().getFullMethodName(), oversized);
    await()
        .untilAsserted(() -> {
          assertThat(refused(server, Status.Code.UNIMPLEMENTED)).isEqualTo(1);
          assertThat(refused(server, Status.Code.RESOURCE_EXHAUSTED)).isEqualTo(1);
          assertThat(server.refusedCalls().values().stream().mapToLong(AtomicLong::get).sum())
              .isEqualTo(3);
        });
  }

  private static long refused(NodeServer server, Status.Code code) {
    return server.refusedCalls().get(code).get();
  }

  private static void assertRefused(ManagedChannel channel, String method, byte[] bytes) {
    MethodDescriptor.Marshaller<byte[]> asTheyAre =
        new MethodDescriptor.Marshaller<>() {
          @Override
          public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
          }

          @Override
          public byte[] parse(InputStream stream) {
            return new byte[0];
          }
        };
    MethodDescriptor<byte[], byte[]> descriptor =
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(method)
            .setRequestMarshaller(asTheyAre)
            .setResponseMarshaller(asTheyAre)
            .build();
    assertThatThrownBy(() ->
            ClientCalls.blockingUnaryCall(
                channel, descriptor, CallOptions.DEFAULT.withDeadlineAfter(20, SECONDS), bytes))
        .isInstanceOf(StatusRuntimeException.class);
  }

  private NodeServer serve(NodeHandler node) throws IOException {
    return serve(node, 0);
  }

  private NodeServer serve(NodeHandler node, int port) throws IOException {
    NodeServer server =
        NodeServer.start(
            new NodeAddress("127.0.0.1", port), () -> LAYOUT, transport(), node, network, false);
    opened.add(server);
    return server;
  }

  private GrpcTransport transport() {
    return new GrpcTransport(7, 1, "c1", network);
  }

  private NodeClient client(NodeServer server) {
    NodeClient client =
        new NodeClient("127.0.0.1:" + server.port(), NodeClient.Options.of("c1"), network);
    opened.add(client);
    return client;
  }

  private ManagedChannel channel(NodeServer server) {
    ManagedChannel channel =
        network
            .channelBuilder(new NodeAddress("127.0.0.1", server.port()), network.nextLoop())
            .build();
    opened.add(channel::shutdownNow);
    return channel;
  }

  /** Replies from a separate thread, and to the requests of each batch in reverse order. */
  private static final class WorkerNode implements PassiveNode, AutoCloseable {
    private record Work(ClientChannel channel, RequestBatch batch) {}

    final AtomicInteger submitted = new AtomicInteger();
    private final LinkedBlockingQueue<Work> queue = new LinkedBlockingQueue<>();
    private volatile boolean closed;
    private final Thread worker = Thread.ofPlatform().daemon().start(this::run);

    private void run() {
      while (!closed) {
        try {
          Work work = queue.poll(50, TimeUnit.MILLISECONDS);
          if (work != null) {
            answer(work);
          }
        } catch (InterruptedException e) {
          return;
        }
      }
    }

    private static void answer(Work work) {
      for (Request request : work.batch.getRequestsList().reversed()) {
        work.channel.reply(
            Reply.newBuilder()
                .setId(request.getId())
                .setOutcome(Outcome.OUTCOME_APPLIED)
                .setResult(request.getCommand())
                .build());
      }
      work.channel.flush();
    }

    @Override
    public void submit(ClientChannel channel, RequestBatch batch) {
      submitted.addAndGet(batch.getRequestsCount());
      queue.add(new Work(channel, batch));
    }

    @Override
    public CompletableFuture<NodeStatus> status(boolean stateHash) {
      return CompletableFuture.completedFuture(NodeStatus.newBuilder().setName("n7").build());
    }

    @Override
    public CompletableFuture<TransferLeadershipReply> transferLeadership(
        TransferLeadershipRequest request) {
      return CompletableFuture.failedFuture(new IllegalArgumentException("no such group"));
    }

    @Override
    public void close() {
      closed = true;
      worker.interrupt();
    }
  }

  /** Collects the reply channels so that the test can reply. */
  private record HoldingNode(List<ClientChannel> channels) implements PassiveNode {
    @Override
    public void submit(ClientChannel channel, RequestBatch batch) {
      batch.getRequestsList().forEach(request -> channels.add(channel));
    }
  }

  /** A client that sends arbitrary batches without validation. */
  private final class RawClient implements StreamObserver<ReplyBatch> {
    final Map<Long, Reply> replies = new ConcurrentHashMap<>();
    private final StreamObserver<RequestBatch> requests;
    private volatile Throwable failure;

    RawClient(NodeServer server) {
      this.requests = ClientGrpc.newStub(channel(server)).exchange(this);
    }

    void send(RequestBatch batch) {
      requests.onNext(batch);
    }

    Reply reply(long id) {
      return replies.get(id);
    }

    Throwable failure() {
      return failure;
    }

    @Override
    public void onNext(ReplyBatch batch) {
      batch.getRepliesList().forEach(reply -> replies.put(reply.getId(), reply));
    }

    @Override
    public void onError(Throwable cause) {
      failure = cause;
    }

    @Override
    public void onCompleted() {}
  }

  /** Holds a port with a server that is not ours. */
  @Test
  void aPortHeldBySomethingElseIsNamedToo() throws Exception {
    Server other = network.serverBuilder(new InetSocketAddress("127.0.0.1", 0)).build().start();
    opened.add(other::shutdownNow);

    assertThatThrownBy(() -> serve(new WorkerNode(), other.getPort()))
        .hasMessageContaining("127.0.0.1:" + other.getPort());
  }
}
