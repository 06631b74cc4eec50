package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import dev.flotilla.raft.env.Transport.Receiver;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.util.Optional;

/**
 * A kind of gRPC stream between two nodes: Raft messages, snapshots (bulk), or pulses. Each has a
 * separate connection, so that a snapshot never delays a heartbeat, and entries never delay a pulse
 * (hazard H26 in docs/internals/hazards.md).
 */
sealed interface StreamType<M extends MessageLite> {

  String name();

  M wrapHello(Hello hello);

  /** Returns the handshake's {@link Hello}, if the message contains one. */
  Optional<Hello> extractHello(M message);

  /** Returns the number of items for the {@link Receiver}. A keep-alive counts as one. */
  int count(M message);

  StreamObserver<M> open(Channel channel, StreamObserver<M> inbound);

  void deliver(Receiver receiver, int from, M message);

  /** The streams that carry batches of Raft's messages. */
  sealed interface Batches extends StreamType<MessageBatch> {

    @Override
    default MessageBatch wrapHello(Hello hello) {
      return MessageBatch.newBuilder().setHello(hello).build();
    }

    @Override
    default Optional<Hello> extractHello(MessageBatch message) {
      return message.hasHello() ? Optional.of(message.getHello()) : Optional.empty();
    }

    @Override
    default int count(MessageBatch message) {
      return message.getMessagesCount() + (message.getKeepAlive() ? 1 : 0);
    }

    @Override
    default void deliver(Receiver receiver, int from, MessageBatch message) {
      receiver.onMessages(from, message);
    }
  }

  record Messages() implements Batches {
    // Bytes that gRPC buffers before it reports that it is not ready.
    private static final int READY_BYTES = 256 << 10;

    @Override
    public String name() {
      return "messages";
    }

    @Override
    public StreamObserver<MessageBatch> open(
        Channel channel, StreamObserver<MessageBatch> inbound) {
      return PeerGrpc.newStub(channel).withOnReadyThreshold(READY_BYTES).messages(inbound);
    }
  }

  record Pulses() implements Batches {
    @Override
    public String name() {
      return "pulses";
    }

    @Override
    public StreamObserver<MessageBatch> open(
        Channel channel, StreamObserver<MessageBatch> inbound) {
      return PeerGrpc.newStub(channel).pulses(inbound);
    }
  }

  record Bulk() implements StreamType<BulkMessage> {
    @Override
    public String name() {
      return "bulk";
    }

    @Override
    public BulkMessage wrapHello(Hello hello) {
      return BulkMessage.newBuilder().setHello(hello).build();
    }

    @Override
    public Optional<Hello> extractHello(BulkMessage message) {
      return message.hasHello() ? Optional.of(message.getHello()) : Optional.empty();
    }

    @Override
    public int count(BulkMessage message) {
      return 1;
    }

    @Override
    public StreamObserver<BulkMessage> open(Channel channel, StreamObserver<BulkMessage> inbound) {
      return PeerGrpc.newStub(channel).bulk(inbound);
    }

    @Override
    public void deliver(Receiver receiver, int from, BulkMessage message) {
      receiver.onBulk(from, message);
    }
  }
}
