package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.PeerGrpc;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC service that accepts streams from peers that dial this node: for Raft messages,
 * snapshots (bulk) and pulses. The first message of a stream identifies the peer.
 */
final class PeerService extends PeerGrpc.PeerImplBase {
  private static final int READY_THRESHOLD_BYTES = 256 << 10;

  private final GrpcTransport transport;
  private final Network network;

  PeerService(GrpcTransport transport, Network network) {
    this.transport = transport;
    this.network = network;
  }

  @Override
  public StreamObserver<MessageBatch> messages(StreamObserver<MessageBatch> outgoing) {
    return new UnidentifiedStream<>(new StreamType.Messages(), Peer::messages, outgoing);
  }

  @Override
  public StreamObserver<MessageBatch> pulses(StreamObserver<MessageBatch> outgoing) {
    return new UnidentifiedStream<>(new StreamType.Pulses(), Peer::pulses, outgoing);
  }

  @Override
  public StreamObserver<BulkMessage> bulk(StreamObserver<BulkMessage> outgoing) {
    return new UnidentifiedStream<>(new StreamType.Bulk(), Peer::bulk, outgoing);
  }

  /** Passes a stream's messages to the {@link PeerLink} that the first message names. */
  private final class UnidentifiedStream<M extends MessageLite> implements StreamObserver<M> {
    private final StreamType<M> type;
    private final Function<Peer, PeerLink<M>> link;
    private final ServerCallStreamObserver<M> outgoing;
    private final Attributes call = CallAttributes.current();
    private PeerLink<M>.@Nullable Incoming incoming;
    private boolean ended;

    UnidentifiedStream(
        StreamType<M> type, Function<Peer, PeerLink<M>> link, StreamObserver<M> outgoing) {
      this.type = type;
      this.link = link;
      this.outgoing = (ServerCallStreamObserver<M>) outgoing;
      this.outgoing.setOnReadyThreshold(READY_THRESHOLD_BYTES);
      // gRPC requires both handlers now. They do nothing until a link accepts the stream.
      this.outgoing.setOnReadyHandler(this::onReady);
      this.outgoing.setOnCancelHandler(this::onCancel);
    }

    private void onReady() {
      if (incoming != null) {
        incoming.onReady();
      }
    }

    private void onCancel() {
      if (incoming != null) {
        incoming.onError(Status.CANCELLED.withDescription("connection lost").asRuntimeException());
      }
    }

    @Override
    public void onNext(M message) {
      if (ended) {
        return;
      }
      if (incoming == null && !identifyPeer(message)) {
        return;
      }
      if (incoming != null) {
        incoming.onNext(message);
      }
    }

    private boolean identifyPeer(M message) {
      int node = type.extractHello(message).map(Hello::getNode).orElse(0);
      boolean authenticated = node < 1 || MethodAccess.isNode(call, transport.clusterId(), node);
      PeerLink<M>.Incoming accepted =
          authenticated ? transport.accept(node, link, network.currentLoop()) : null;
      if (accepted == null) {
        ended = true;
        outgoing.onError(
            (authenticated
                    ? refusalStatus(node)
                    : Status.PERMISSION_DENIED.withDescription(
                        "the certificate is not that of node " + node))
                .asRuntimeException());
        return false;
      }
      incoming = accepted;
      accepted.begin(outgoing, () -> {});
      return true;
    }

    private Status refusalStatus(int node) {
      if (!transport.isStarted()) {
        return Status.UNAVAILABLE.withDescription(
            "node %d is starting".formatted(transport.self()));
      }
      return Status.FAILED_PRECONDITION.withDescription(
          node < 1
              ? "a stream begins with a greeting"
              : "node %d takes no stream from node %d".formatted(transport.self(), node));
    }

    @Override
    public void onError(Throwable failure) {
      if (incoming != null) {
        incoming.onError(failure);
      }
    }

    @Override
    public void onCompleted() {
      if (incoming != null) {
        incoming.onCompleted();
      } else if (!ended) {
        ended = true;
        outgoing.onCompleted();
      }
    }
  }
}
