package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.proto.raft.v1.Hello;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.Transport.Receiver;
import io.grpc.Status;
import io.grpc.stub.CallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds at most one established stream of one type to one peer. A stream is established by a {@link
 * Handshake}. A newer stream replaces an older one, because a restarted peer may be back before the
 * old connection's failure is noticed. But a stream dialed by the node with the higher id does not
 * replace one dialed by the other, so that both keep the same stream when they dial at the same
 * time.
 *
 * <p>Thread-safe. Streams run on different event loops; the lock orders the receiver's calls.
 */
final class PeerLink<M extends MessageLite> {
  private static final Logger log = LoggerFactory.getLogger(PeerLink.class);

  // A stream without a hello from the peer is ended after this time.
  private static final long HANDSHAKE_TIMEOUT_MILLIS = 2_000;

  /**
   * Shared by the links of one transport. {@code streamEnded} receives the peer's id after each
   * stream's end, and is never called under a link's lock.
   */
  record Shared(
      Handshake handshake,
      Receiver receiver,
      TransportStats stats,
      NodeMemory memory,
      IntConsumer streamEnded) {}

  private final int peer;

  private final StreamType<M> type;

  private final long bufferBytes;
  private final Shared shared;

  // Both callbacks run under the lock, and exactly one onUp precedes each onDown.
  private final Runnable onUp;
  private final Runnable onDown;

  /** Handles messages that are not for the receiver, like pings. Never called under the lock. */
  private final Consumer<M> onControlMessage;

  private volatile @Nullable PeerStream<M> current;

  // Guarded by this.
  private @Nullable Incoming established;
  private @Nullable Incoming awaitingHello;
  private int openStreams;
  private boolean closed;
  private boolean dialsEnded;
  private String lastProblem = "";

  PeerLink(
      int peer,
      StreamType<M> type,
      long bufferBytes,
      Shared shared,
      Runnable onUp,
      Runnable onDown,
      Consumer<M> onControlMessage) {
    this.peer = peer;
    this.type = type;
    this.bufferBytes = bufferBytes;
    this.shared = shared;
    this.onUp = onUp;
    this.onDown = onDown;
    this.onControlMessage = onControlMessage;
  }

  int peer() {
    return peer;
  }

  StreamType<M> type() {
    return type;
  }

  boolean isUp() {
    return current != null;
  }

  /** Queues the message or drops it; never blocks. */
  boolean send(M message) {
    PeerStream<M> stream = current;
    if (stream != null && stream.offer(message)) {
      return true;
    }
    shared.stats.recordDropped(type.count(message));
    return false;
  }

  /**
   * Creates a stream whose handshake has not started. The caller must attach the outgoing half.
   * {@code dialed} means that this node dialed it.
   */
  synchronized Incoming newStream(EventLoop loop, boolean dialed) {
    openStreams++;
    return new Incoming(
        new PeerStream<>(type, loop, bufferBytes, shared.stats, shared.memory), dialed);
  }

  /** Returns whether no stream is open, whether established or not. */
  synchronized boolean isUnused() {
    return openStreams == 0;
  }

  /** Returns the reason why a stream cannot be established, or empty if it can. */
  private synchronized Optional<Status> rejectionReason(Incoming stream) {
    if (closed) {
      return Optional.of(Status.UNAVAILABLE.withDescription("closing"));
    }
    if (stream.dialed && dialsEnded) {
      return Optional.of(Status.CANCELLED.withDescription("no longer needed"));
    }
    Incoming existing = established == null ? awaitingHello : established;
    return existing != null && existing.dialedByLowerId() && !stream.dialedByLowerId()
        ? Optional.of(Status.ALREADY_EXISTS.withDescription("connected already"))
        : Optional.empty();
  }

  /**
   * Returns whether a dialed stream may send its hello. It may not if another stream is
   * established, because the hello would make the peer replace that working stream. The peer may
   * establish the new stream as soon as the hello arrives, so {@link #rejectionReason} treats
   * {@code awaitingHello} like an established stream.
   */
  private synchronized boolean tryBeginHandshake(Incoming stream) {
    if (closed || dialsEnded || established != null || !stream.counted) {
      return false;
    }
    awaitingHello = stream;
    return true;
  }

  /** Checks and answers the peer's hello under one lock, so that no dial can intervene. */
  private synchronized Optional<Status> establish(Incoming incoming) {
    Optional<Status> error = rejectionReason(incoming);
    if (error.isPresent()) {
      // Without a hello in return, the peer does not treat the stream as established.
      return error;
    }
    incoming.handshakeDone = true;
    if (!incoming.dialed) {
      incoming.sendHello();
    }
    Incoming older = established;
    current = incoming.stream;
    established = incoming;
    awaitingHello = null;
    if (older != null) {
      older.stream.end(Status.ABORTED.withDescription("replaced by a newer stream"));
      // gRPC does not report the end of a stream that this node's server ended.
      decrementOpen(older);
      onDown.run();
    }
    if (!lastProblem.isEmpty()) {
      lastProblem = "";
      log.info(
          "node {}: {} stream to node {} is connected", shared.handshake.self(), type.name(), peer);
    }
    onUp.run();
    return Optional.empty();
  }

  private synchronized void decrementOpen(Incoming stream) {
    if (stream.counted) {
      stream.counted = false;
      openStreams--;
    }
  }

  private synchronized void release(Incoming ended) {
    ended.stream.onConnectionLost();
    decrementOpen(ended);
    if (awaitingHello == ended) {
      awaitingHello = null;
    }
    if (current == ended.stream) {
      current = null;
      established = null;
      onDown.run();
    }
  }

  /** Allows dialed streams again after {@link #endDialed}. */
  synchronized void allowDials() {
    dialsEnded = false;
  }

  /**
   * Completes the established stream, if this node dialed it. Dials under way are refused too,
   * because their streams would otherwise be established after this call and stay open.
   */
  synchronized void endDialed() {
    dialsEnded = true;
    if (established != null && established.dialed) {
      finishCurrent();
    }
  }

  /** Logs a connection problem only when it differs from the last one, not at every attempt. */
  synchronized void logProblem(String description) {
    if (!closed && current == null && !description.equals(lastProblem)) {
      lastProblem = description;
      log.info(
          "node {}: {} stream to node {}: {}",
          shared.handshake.self(),
          type.name(),
          peer,
          description);
    }
  }

  synchronized void close() {
    closed = true;
    finishCurrent();
  }

  private synchronized void finishCurrent() {
    PeerStream<M> stream = current;
    current = null;
    established = null;
    if (stream != null) {
      stream.finish();
      onDown.run();
    }
  }

  /** The incoming half of one stream. Called on the stream's event loop. */
  final class Incoming implements StreamObserver<M> {
    private final PeerStream<M> stream;
    private final boolean dialed;

    /** Whether {@code openStreams} includes this stream. Guarded by the link. */
    private boolean counted = true;

    private boolean handshakeDone;
    private boolean refused;
    private Hello peerHello = Hello.getDefaultInstance();
    private @Nullable Runnable onEnd;

    private Incoming(PeerStream<M> stream, boolean dialed) {
      this.stream = stream;
      this.dialed = dialed;
    }

    /**
     * Attaches the outgoing half and starts the handshake timeout. {@code end} is called once, when
     * the stream has ended.
     */
    void begin(CallStreamObserver<M> outgoing, Runnable end) {
      onEnd = end;
      stream.attach(outgoing);
      stream
          .loop()
          .schedule(this::onHandshakeTimeout, HANDSHAKE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns whether the node with the lower id dialed this stream. */
    boolean dialedByLowerId() {
      return dialed == shared.handshake.self() < peer;
    }

    void onReady() {
      stream.scheduleDrain();
    }

    /** Sends this node's hello. The dialing side sends first. */
    void sendHello() {
      if (dialed && !tryBeginHandshake(this)) {
        end(Status.CANCELLED.withDescription("no longer needed"));
        return;
      }
      stream.sendHello(type.wrapHello(shared.handshake.newHello(peer)));
    }

    boolean wasEstablished() {
      return handshakeDone;
    }

    boolean wasRefused() {
      return refused;
    }

    private void onHandshakeTimeout() {
      if (!handshakeDone && onEnd != null) {
        stream.end(Status.DEADLINE_EXCEEDED.withDescription("no greeting"));
        onEnded("no greeting within " + HANDSHAKE_TIMEOUT_MILLIS + " ms");
      }
    }

    @Override
    public void onNext(M message) {
      if (!handshakeDone) {
        onFirstMessage(message);
      } else if (shared.handshake.isOutdated(peerHello)) {
        // The cluster's feature level has risen since the handshake.
        refuse("node %d runs a release below the cluster's level".formatted(peer));
      } else if (shared.handshake.hasOtherGeneration(peerHello)) {
        refuse(shared.handshake.generationError(peerHello));
      } else if (current == stream && type.count(message) > 0) {
        type.deliver(shared.receiver, peer, message);
      } else if (current == stream) {
        onControlMessage.accept(message);
      }
    }

    private void onFirstMessage(M message) {
      Optional<Hello> hello = type.extractHello(message);
      String error =
          hello
              .map(received -> shared.handshake.accept(received, peer).orElse(""))
              .orElse("node %d sent no greeting".formatted(peer));
      if (!error.isEmpty()) {
        refuse(error);
        return;
      }
      peerHello = hello.orElseThrow();
      establish(this).ifPresent(this::end);
    }

    private void refuse(String error) {
      if (!refused) {
        refused = true;
        shared.stats.recordRefusal();
        stream.end(Status.FAILED_PRECONDITION.withDescription(error));
        onEnded("refused: " + error);
      }
    }

    private void end(Status reason) {
      stream.end(reason);
      onEnded(String.valueOf(reason.getDescription()));
    }

    @Override
    public void onError(Throwable failure) {
      Status status = Status.fromThrowable(failure);
      if (status.getCode() == Status.Code.FAILED_PRECONDITION
          || status.getCode() == Status.Code.UNAUTHENTICATED) {
        refused = true;
      }
      onEnded(describe(status));
    }

    @Override
    public void onCompleted() {
      stream.finish();
      onEnded("closed by the peer");
    }

    private static String describe(Status status) {
      Throwable cause = status.getCause();
      while (cause != null && cause.getCause() != null) {
        cause = cause.getCause();
      }
      String description =
          status.getDescription() == null ? status.getCode().name() : status.getDescription();
      return cause == null ? description : description + ": " + cause.getMessage();
    }

    private void onEnded(String reason) {
      Runnable end = onEnd;
      if (end != null) {
        onEnd = null;
        release(this);
        logProblem(reason);
        end.run();
        shared.streamEnded.accept(peer);
      }
    }
  }
}
