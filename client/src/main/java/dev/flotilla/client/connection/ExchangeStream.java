package dev.flotilla.client.connection;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.control.v1.ControlGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional gRPC stream (the {@code Exchange} RPC) that carries batches of requests to a node
 * over a dedicated connection. The stream connects on {@link #start}, is closed after its first
 * failure, and is never reused. A new attempt uses a new channel, which avoids gRPC's back-off and
 * resolves the host name again. Callbacks and all methods run on one event loop.
 */
final class ExchangeStream {

  /** Called on the event loop, and never after {@link ExchangeStream#abandon}. */
  interface Listener {
    /** Called when the stream accepts more requests, for the first time when it has connected. */
    void onReady();

    void onReplies(List<Reply> replies);

    /** Called once when the stream ends. No other callback follows. */
    void onClosed(Status status);
  }

  // Bytes that gRPC buffers before isReady() turns false.
  private static final int READY_BYTES = 512 << 10;

  private final EventLoop loop;
  private final Listener listener;
  private final ManagedChannel channel;
  private @Nullable ClientCallStreamObserver<RequestBatch> requests;
  private boolean closed;

  /**
   * Creates the channel. {@link #start} is a separate step, so that the listener can store a
   * reference to this stream before its first callback.
   */
  ExchangeStream(Network network, NodeAddress address, EventLoop loop, Listener listener) {
    this.loop = loop;
    this.listener = listener;
    this.channel = network.channelBuilder(address, loop).build();
  }

  /** Opens the stream, to the nodes' own service {@code Control} or to {@code Client}. */
  void start(boolean control) {
    if (control) {
      ControlGrpc.newStub(channel).withOnReadyThreshold(READY_BYTES).exchange(new Callbacks());
    } else {
      ClientGrpc.newStub(channel).withOnReadyThreshold(READY_BYTES).exchange(new Callbacks());
    }
  }

  boolean isReady() {
    return !closed && requests != null && requests.isReady();
  }

  /** Sends a batch. Call only when {@link #isReady}. */
  void send(RequestBatch batch) {
    if (requests != null) {
      requests.onNext(batch);
    }
  }

  /** Closes the connection without a callback. */
  void abandon() {
    closed = true;
    channel.shutdownNow();
  }

  private void closeWith(Status status) {
    abandon();
    listener.onClosed(status);
  }

  private final class Callbacks implements ClientResponseObserver<RequestBatch, ReplyBatch> {
    @Override
    public void beforeStart(ClientCallStreamObserver<RequestBatch> stream) {
      requests = stream;
      stream.setOnReadyHandler(() -> runOnLoop(listener::onReady));
    }

    @Override
    public void onNext(ReplyBatch batch) {
      runOnLoop(() -> listener.onReplies(batch.getRepliesList()));
    }

    @Override
    public void onError(Throwable failure) {
      runOnLoop(() -> closeWith(Status.fromThrowable(failure)));
    }

    @Override
    public void onCompleted() {
      runOnLoop(() -> closeWith(Status.UNAVAILABLE.withDescription("the node ended the stream")));
    }

    private void runOnLoop(Runnable action) {
      if (loop.inEventLoop()) {
        if (!closed) {
          action.run();
        }
        return;
      }
      try {
        loop.execute(() -> runOnLoop(action));
      } catch (RejectedExecutionException loopsEnded) {
        // The event loops stop only after their clients have closed, so no request is waiting.
        channel.shutdownNow();
      }
    }
  }
}
