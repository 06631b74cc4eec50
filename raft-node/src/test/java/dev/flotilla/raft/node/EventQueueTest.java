package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.raft.apply.ApplyEvent;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.replica.PeerReport;
import dev.flotilla.raft.request.ClientCall;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EventQueueTest {
  private final EventQueue.PassInput delivery = new EventQueue.PassInput();

  private static List<ClientCall> calls(int count, int bytes) {
    List<ClientCall> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ByteString body = ByteString.copyFrom(new byte[bytes]);
      calls.add(
          new ClientCall(new RecordingClient(), i, 1, ClientCall.Kind.COMMAND, body, 1_000, 0));
    }
    return calls;
  }

  private static EventQueue.PeerBatch peerBatch(long bytes) {
    Message message = new Message.HeartbeatReply(2, 1, 1, 1);
    return new EventQueue.PeerBatch(
        2, PeerReport.NONE, List.of(new EventQueue.GroupMessage(1, message, 0, 0)), bytes);
  }

  @Test
  void onePassTakesABoundedAmountAndLeavesTheRest() {
    EventQueue queue = new EventQueue(Long.MAX_VALUE);
    queue.offerCalls(calls(EventQueue.MAX_REQUESTS_PER_PASS + 5, 1));
    for (int i = 0; i < 5; i++) {
      queue.offerPeer(peerBatch(EventQueue.MAX_PEER_BYTES_PER_PASS / 2));
    }

    queue.drainInto(delivery);
    assertThat(delivery.calls).hasSize(EventQueue.MAX_REQUESTS_PER_PASS);
    assertThat(delivery.peers).hasSize(2);
    assertThat(queue.isEmpty()).isFalse();
    delivery.clear();
    queue.drainInto(delivery);
    assertThat(delivery.calls).hasSize(5);
    assertThat(delivery.peers).hasSize(2);
  }

  @Test
  void peersMessagesBeyondTheLimitAreDroppedButOneAlwaysFits() {
    EventQueue queue = new EventQueue(1_000);

    assertThat(queue.offerPeer(peerBatch(5_000))).isTrue();
    assertThat(queue.offerPeer(peerBatch(1))).isFalse();
    queue.drainInto(delivery);
    assertThat(queue.offerPeer(peerBatch(1))).isTrue();
  }

  @Test
  void completionsAreNeverDropped() {
    EventQueue queue = new EventQueue(0);
    for (int i = 0; i < 10_000; i++) {
      queue.onEvent(new ApplyEvent.Drained());
    }
    queue.close();
    queue.onEvent(new ApplyEvent.Drained());
    queue.drainInto(delivery);

    assertThat(delivery.applyEvents).hasSize(10_001);
  }

  @Test
  void aQuietEventIsDeliveredWithoutWakingTheLoop() {
    EventQueue queue = new EventQueue(1_000);
    List<String> wakes = new ArrayList<>();
    queue.setWakeUp(() -> wakes.add("wake"));
    queue.onQuietEvent(new ApplyEvent.Drained());
    assertThat(wakes).isEmpty();
    queue.offerCalls(calls(1, 1));
    assertThat(wakes).hasSize(1);

    queue.drainInto(delivery);
    assertThat(delivery.applyEvents).hasSize(1);
  }

  @Test
  void aClosedQueueTakesNothingFromOutside() {
    EventQueue queue = new EventQueue(1_000);
    queue.close();

    assertThat(queue.offerCalls(calls(1, 1))).isFalse();
    assertThat(queue.offerPeer(peerBatch(1))).isFalse();
    assertThat(queue.offerAdmin(new LoopEvent.PeerDisconnected(2))).isFalse();
  }
}
