package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.EventLoop;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one stream to one peer connected. The dialer reconnects after a short back-off, so that a
 * restarted node is back quickly. Every attempt uses a new channel, so that gRPC adds no further
 * back-off and resolves names again.
 *
 * <p>When two nodes need a connection, the one with the lower id dials first. The other one dials
 * later and less often, but must dial too: the lower id may belong to a joining node, which knows
 * no member to dial until one has contacted it.
 */
final class PeerDialer<M extends MessageLite> {
  private static final long INITIAL_BACKOFF_NANOS = 15_000_000L;
  private static final long MAX_BACKOFF_NANOS = 150_000_000L;

  // A refused handshake is likely to be refused again, so the next attempt waits longer.
  private static final long REFUSED_BACKOFF_NANOS = 1_000_000_000L;

  /** How long the node with the higher id waits, so that the other node can connect first. */
  private static final long YIELD_NANOS = 300_000_000L;

  private static final long MAX_YIELD_NANOS = 1_000_000_000L;

  private final PeerLink<M> link;

  private final BooleanSupplier isNeeded;
  private final boolean dialsFirst;
  private final Network network;

  /** Cancels a call unless the server's certificate is that of the dialed node. */
  private final ServerIdentity server;

  private final EventLoop loop;
  private final Backoff backoff;
  private volatile NodeAddress address;

  // Used on the event loop only, except that awaitClosed reads the channel.
  private volatile @Nullable ManagedChannel channel;
  private boolean dialing;
  private volatile boolean closed;

  PeerDialer(
      PeerLink<M> link,
      BooleanSupplier isNeeded,
      boolean dialsFirst,
      NodeAddress address,
      Network network,
      String cluster,
      RandomGenerator random) {
    this.link = link;
    this.isNeeded = isNeeded;
    this.server = new ServerIdentity(cluster, link.peer());
    this.dialsFirst = dialsFirst;
    this.address = address;
    this.network = network;
    this.loop = network.nextLoop();
    this.backoff =
        dialsFirst
            ? new Backoff(INITIAL_BACKOFF_NANOS, MAX_BACKOFF_NANOS, random)
            : new Backoff(YIELD_NANOS, MAX_YIELD_NANOS, random);
  }

  void start() {
    execute(this::dialIfIdle);
  }

  void setAddress(NodeAddress newAddress) {
    address = newAddress;
  }

  /** Called when any stream to the peer has ended, or when the link has become necessary. */
  void onLinkNeeded(PeerLink<?> ended) {
    if (ended == link) {
      execute(this::dialIfIdle);
    }
  }

  private void dialIfIdle() {
    if (closed || dialing || !isNeeded.getAsBoolean()) {
      return;
    }
    dialing = true;
    // Always dial asynchronously, because the caller may hold the link's lock.
    scheduleDial(dialsFirst ? 0 : backoff.nextNanos());
  }

  private void scheduleDial(long pauseNanos) {
    try {
      loop.schedule(this::dial, pauseNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException networkClosed) {
      closed = true;
    }
  }

  private void dial() {
    if (closed) {
      return;
    }
    if (link.isUp() || !isNeeded.getAsBoolean()) {
      // The dialer is notified when either condition changes.
      dialing = false;
      return;
    }
    ManagedChannel dialed = network.channelBuilder(address, loop).intercept(server).build();
    channel = dialed;
    PeerLink<M>.Incoming stream = link.newStream(loop, /* dialed= */ true);
    link.type().open(dialed, new Inbound(stream, () -> onStreamEnded(dialed, stream)));
  }

  private void onStreamEnded(ManagedChannel dialed, PeerLink<M>.Incoming stream) {
    dialed.shutdownNow();
    if (closed) {
      return;
    }
    if (stream.wasEstablished()) {
      backoff.reset();
    }
    scheduleDial(stream.wasRefused() ? REFUSED_BACKOFF_NANOS : backoff.nextNanos());
  }

  /** Closes the connection. Its stream must have been completed before. */
  void close() {
    closed = true;
    execute(() -> {
      ManagedChannel open = channel;
      if (open != null) {
        open.shutdown();
      }
    });
  }

  /** Waits for the connection to close, and aborts it after the timeout. */
  void awaitClosed(long nanos) {
    ManagedChannel open = channel;
    if (open == null) {
      return;
    }
    try {
      if (!open.awaitTermination(nanos, TimeUnit.NANOSECONDS)) {
        open.shutdownNow();
      }
    } catch (InterruptedException e) {
      open.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  private void execute(Runnable action) {
    if (!Network.execute(loop, action)) {
      closed = true;
    }
  }

  /**
   * Moves the call's callbacks to the event loop. Before the connection is established, they may
   * come on any thread.
   */
  private final class Inbound implements ClientResponseObserver<M, M> {
    private final PeerLink<M>.Incoming incoming;
    private final Runnable onEnd;
    private boolean connected;

    Inbound(PeerLink<M>.Incoming incoming, Runnable onEnd) {
      this.incoming = incoming;
      this.onEnd = onEnd;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<M> outgoing) {
      outgoing.setOnReadyHandler(() -> execute(this::onReady));
      incoming.begin(outgoing, onEnd);
    }

    /**
     * Starts the handshake only once connected. If both nodes dial at the same time, only one
     * stream is kept, so a node that has begun a handshake may reject the peer's stream. If the
     * handshake began before connecting, a hanging attempt would keep rejecting the peer's working
     * stream.
     */
    private void onReady() {
      if (!connected) {
        connected = true;
        incoming.sendHello();
      }
      incoming.onReady();
    }

    @Override
    public void onNext(M message) {
      execute(() -> incoming.onNext(message));
    }

    @Override
    public void onError(Throwable failure) {
      execute(() -> incoming.onError(failure));
    }

    @Override
    public void onCompleted() {
      execute(() ->
          incoming.onError(
              Status.UNAVAILABLE.withDescription("closed by the peer").asRuntimeException()));
    }
  }
}
