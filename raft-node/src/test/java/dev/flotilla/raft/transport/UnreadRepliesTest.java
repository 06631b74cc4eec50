package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.request.ClientCall;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests, over real sockets, that clients which read no replies or send incomplete messages cannot
 * exhaust a node or starve other clients (H54).
 */
@Timeout(60)
final class UnreadRepliesTest {
  private static final String EXCHANGE = "flotilla.client.v1.Client/Exchange";
  private static final int MAX_BYTES = 16 << 20;
  private static final int LONG_MILLIS = 20_000;

  private final Network nodeNetwork = new Network(1, 100, MAX_BYTES);
  private final Network clientNetwork = new Network(1);
  private final Echo node = new Echo();
  private NodeServer server;
  private NodeClient reader;

  @BeforeEach
  void start() throws IOException {
    server =
        NodeServer.start(
            new NodeAddress("127.0.0.1", 0),
            () -> ClusterLayout.newBuilder().setClusterId("c1").build(),
            new GrpcTransport(7, 1, "c1", nodeNetwork),
            node,
            nodeNetwork,
            false);
    reader =
        new NodeClient("127.0.0.1:" + server.port(), NodeClient.Options.of("c1"), clientNetwork);
  }

  @AfterEach
  void close() {
    reader.close();
    server.close();
    clientNetwork.close();
    nodeNetwork.close();
  }

  private static RequestBatch requests(int count, boolean commands, int resultBytes) {
    RequestBatch.Builder batch = RequestBatch.newBuilder().setClusterId("c1");
    ByteString size = ByteString.copyFromUtf8(Integer.toString(resultBytes));
    for (int i = 1; i <= count; i++) {
      Request.Builder request = Request.newBuilder().setId(i).setGroup(1);
      batch.addRequests(commands ? request.setCommand(size) : request.setQuery(size));
    }
    return batch.build();
  }

  private Outcome query(int resultBytes) throws Exception {
    Reply reply =
        reader
            .query(
                1,
                ByteString.copyFromUtf8(Integer.toString(resultBytes)),
                ReadConsistency.READ_CONSISTENCY_LINEARIZABLE,
                LONG_MILLIS)
            .get(LONG_MILLIS, TimeUnit.MILLISECONDS);
    assertThat(reply.getResult().size())
        .isEqualTo(reply.getOutcome() == Outcome.OUTCOME_APPLIED ? resultBytes : 0);
    return reply.getOutcome();
  }

  /** A few kilobytes of requests ask for 360 MiB, and nobody reads them. */
  @Test
  void unreadRepliesAreBoundedAndReadersAreServedBesideThem() throws Exception {
    try (RawHttp2 silent = new RawHttp2(server.port())) {
      for (int stream = 0; stream < 6; stream++) {
        silent.send(silent.begin(EXCHANGE), requests(60, false, 1 << 20));
      }
      await().until(() -> node.answered.size() == 6 * 60);
      assertThat(nodeNetwork.replies().heldBytes()).isBetween(MAX_BYTES / 2L, (long) MAX_BYTES);
      assertThat(nodeNetwork.replies().refused()).isGreaterThan(300);
      for (int i = 0; i < 100; i++) {
        assertThat(query(100_000)).isEqualTo(Outcome.OUTCOME_APPLIED);
        assertThat(
                reader
                    .command(1, ByteString.copyFromUtf8("10"), LONG_MILLIS)
                    .get(LONG_MILLIS, TimeUnit.MILLISECONDS)
                    .getOutcome())
            .isEqualTo(Outcome.OUTCOME_APPLIED);
      }
    }
    await().until(() -> nodeNetwork.replies().heldBytes() == 0);
  }

  @Test
  void aClientWhoseCommandsFillTheMemoryIsDisconnectedAlone() throws Exception {
    assertThat(query(10)).isEqualTo(Outcome.OUTCOME_APPLIED);
    try (RawHttp2 silent = new RawHttp2(server.port())) {
      silent.send(silent.begin(EXCHANGE), requests(20, true, 1 << 20));
      silent.awaitEnd();
    }
    await().until(() -> nodeNetwork.replies().heldBytes() == 0);
    assertThat(nodeNetwork.replies().disconnected()).isEqualTo(1);
    assertThat(reader.isConnected()).isTrue();
    assertThat(query(1 << 20)).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  @Test
  void theSlowestOfTheSendersWhoseUnfinishedMessagesFillTheMemoryIsDisconnected() throws Exception {
    try (RawHttp2 slowest = new RawHttp2(server.port());
        RawHttp2 slow = new RawHttp2(server.port())) {
      slowest.sendPart(slowest.begin(EXCHANGE), 8 << 20, 7 << 20);
      assertThat(query(1)).isEqualTo(Outcome.OUTCOME_APPLIED);
      slow.sendPart(slow.begin(EXCHANGE), 8 << 20, 7 << 20);
      slow.sendPart(slow.begin(EXCHANGE), 8 << 20, 7 << 20);
      slowest.awaitEnd();
      slow.send(slow.begin(EXCHANGE), requests(1, true, 10));
      await().until(() -> !node.answered.isEmpty());
    }
    assertThat(query(1 << 20)).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  @Test
  void aConnectionHasFewCallsAtATime() throws Exception {
    try (RawHttp2 greedy = new RawHttp2(server.port())) {
      for (int i = 0; i < 40; i++) {
        greedy.send(greedy.begin(EXCHANGE), requests(1, false, 1));
      }
      assertThat(query(1)).isEqualTo(Outcome.OUTCOME_APPLIED);
      await().until(() -> node.answered.size() > 16);
      assertThat(node.channels).hasSize(16 + 1);
    }
  }

  @Test
  void aClientThatCancelsCallsWithoutEndIsDisconnected() throws Exception {
    try (RawHttp2 hasty = new RawHttp2(server.port())) {
      int calls = 0;
      try {
        for (; calls < 100_000; calls++) {
          hasty.reset(hasty.begin(EXCHANGE));
        }
        hasty.awaitEnd();
      } catch (SocketException closed) {
        // The server closed the connection while this client was writing.
      }
      assertThat(calls).isLessThan(100_000);
    }
    assertThat(query(1)).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  /** Answers with as many bytes as the request says. */
  private static final class Echo implements PassiveNode {
    final Set<ClientChannel> channels = ConcurrentHashMap.newKeySet();
    final List<Long> answered = Collections.synchronizedList(new ArrayList<>());

    @Override
    public void submit(ClientChannel channel, RequestBatch batch) {
      channels.add(channel);
      for (Request request : batch.getRequestsList()) {
        boolean command = request.hasCommand();
        ByteString body = command ? request.getCommand() : request.getQuery();
        byte[] result = new byte[Integer.parseInt(body.toStringUtf8())];
        new ClientCall(
                channel,
                request.getId(),
                1,
                command ? ClientCall.Kind.COMMAND : ClientCall.Kind.QUERY,
                body,
                0,
                0)
            .answer(
                Reply.newBuilder()
                    .setOutcome(Outcome.OUTCOME_APPLIED)
                    .setResult(ByteString.copyFrom(result)));
        answered.add(request.getId());
      }
      channel.flush();
    }
  }
}
