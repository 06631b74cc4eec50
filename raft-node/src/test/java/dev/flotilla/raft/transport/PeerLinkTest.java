package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.env.NodeMemory;
import io.grpc.Status;
import io.grpc.stub.CallStreamObserver;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests node 1's link to node 2 when both nodes dial each other. */
final class PeerLinkTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final List<String> events = new ArrayList<>();
  private final Handshake handshake = new Handshake(1, 101, "c1");
  private final PeerLink<MessageBatch> link =
      new PeerLink<>(
          2,
          new StreamType.Messages(),
          1 << 20,
          new PeerLink.Shared(
              handshake,
              new RecordingReceiver(),
              new TransportStats(),
              NodeMemory.unlimited(),
              _ -> {}),
          () -> events.add("up"),
          () -> events.add("down"),
          _ -> {});

  @Test
  void aDialThatConnectsLateLeavesTheWorkingStreamAlone() {
    FakeCall own = open(true);
    open(false).receiveGreeting();
    own.incoming.sendHello();

    assertThat(own.sent).as("a greeting would replace the stream at node 2").isEmpty();
    assertThat(events).containsExactly("up");
  }

  @Test
  void simultaneousHandshakesEstablishOneStream() {
    FakeCall own = open(true);
    FakeCall theirs = open(false);
    own.incoming.sendHello();
    theirs.receiveGreeting();
    own.receiveGreeting();

    assertThat(theirs.sent).isEmpty();
    assertThat(events).containsExactly("up");
  }

  @Test
  void aDialThatFailedDoesNotKeepThePeerOut() {
    FakeCall own = open(true);
    own.incoming.sendHello();
    own.incoming.onError(Status.UNAVAILABLE.asRuntimeException());
    open(false).receiveGreeting();

    assertThat(events).containsExactly("up");
  }

  @Test
  void aDialThatIsAnsweredAfterDialingHasEndedLeavesNoStream() {
    FakeCall own = open(true);
    own.incoming.sendHello();
    link.endDialed();
    own.receiveGreeting();

    assertThat(events).isEmpty();
    assertThat(link.isUnused()).isTrue();
  }

  @Test
  void aDialThatConnectsAfterDialingHasEndedDoesNotGreet() {
    link.endDialed();
    FakeCall own = open(true);
    own.incoming.sendHello();

    assertThat(own.sent).isEmpty();
    assertThat(link.isUnused()).isTrue();
  }

  @Test
  void aRestartedPeerReplacesItsHalfOpenStream() {
    open(false).receiveGreeting();
    open(false).receiveGreeting();

    assertThat(events).containsExactly("up", "down", "up");
  }

  @Test
  void theStreamOfAnOldPeerEndsWhenTheLevelRises() throws IOException {
    Hello old = new Handshake(2, 102, "c1").newHello(1).toBuilder().clearNewestVersion().build();
    FakeCall call = open(false);
    call.incoming.onNext(MessageBatch.newBuilder().setHello(old).build());
    call.incoming.onNext(MessageBatch.getDefaultInstance());
    assertThat(events).containsExactly("up");

    handshake.level().raiseLevel(Levels.NEWEST);
    call.incoming.onNext(MessageBatch.getDefaultInstance());
    assertThat(events).containsExactly("up", "down");
  }

  private FakeCall open(boolean dialed) {
    FakeCall call = new FakeCall(link.newStream(channel.eventLoop(), dialed));
    call.incoming.begin(call, () -> {});
    return call;
  }

  private static final class FakeCall extends CallStreamObserver<MessageBatch> {
    final PeerLink<MessageBatch>.Incoming incoming;
    final List<MessageBatch> sent = new ArrayList<>();

    FakeCall(PeerLink<MessageBatch>.Incoming incoming) {
      this.incoming = incoming;
    }

    void receiveGreeting() {
      incoming.onNext(
          MessageBatch.newBuilder().setHello(new Handshake(2, 102, "c1").newHello(1)).build());
    }

    @Override
    public void onNext(MessageBatch message) {
      sent.add(message);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}
  }
}
