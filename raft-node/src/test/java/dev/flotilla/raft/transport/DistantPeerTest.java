package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("measures real time")
final class DistantPeerTest {
  private static final Duration ONE_WAY = Duration.ofMillis(5);
  private static final int STALLS_AFTER_BYTES = 100_000;

  private final Network network = new Network(2);

  @AfterEach
  void close() {
    network.close();
  }

  @Test
  void h26APulseOvertakesEntriesThatAreStuck() throws IOException {
    RecordingReceiver received = new RecordingReceiver();
    try (GrpcTransport leader = new GrpcTransport(1, 101, "c1", network);
        GrpcTransport follower = new GrpcTransport(2, 102, "c1", network)) {
      Server server =
          network
              .serverBuilder(new InetSocketAddress("127.0.0.1", 0))
              .addService(follower.service())
              .build()
              .start();
      try (StallingProxy proxy = new StallingProxy(server.getPort(), STALLS_AFTER_BYTES, ONE_WAY)) {
        follower.start(received);
        leader.start(new RecordingReceiver());
        leader.connect(new TreeMap<>(Map.of(2, "127.0.0.1:" + proxy.port())));
        Awaitility.await("both know the distance")
            .until(() -> leader.wanRttNanos(2) > 0 && follower.wanRttNanos(1) > 0);
        assertThat(leader.wanRttNanos(2)).isGreaterThanOrEqualTo(2 * ONE_WAY.toNanos());
        RaftMessage.Builder append = RaftMessage.newBuilder();
        append
            .getAppendEntriesBuilder()
            .addEntriesBuilder()
            .setPayload(ByteString.copyFrom(new byte[2 * STALLS_AFTER_BYTES]));
        RaftMessage pulse = RaftMessage.newBuilder().setGroup(7).build();

        leader.send(2, MessageBatch.newBuilder().addMessages(append).build());

        Awaitility.await("a pulse")
            .until(() -> {
              leader.sendPulse(2, MessageBatch.newBuilder().addMessages(pulse).build());
              return !received.messagesFrom(1).isEmpty();
            });
        assertThat(received.messagesFrom(1)).containsOnly(pulse);
      } finally {
        server.shutdownNow();
      }
    }
  }

  @Test
  void aQuickAnswerEndsThePings() {
    Queue<MessageBatch> pings = new ArrayDeque<>();
    PeerDistance distance = new PeerDistance(network, pings::add);
    distance.restart();
    assertThat(pings).hasSize(1);

    distance.onPong(pings.element().getPing() - 1_000_000_000L);
    assertThat(pings).as("after an answer to no ping").hasSize(1);
    while (!pings.isEmpty()) {
      distance.onPong(pings.remove().getPing());
    }

    assertThat(distance.rttNanos()).isZero();
  }
}
