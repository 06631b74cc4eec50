package dev.flotilla.raft.transport;

import com.google.protobuf.MessageLite;
import dev.flotilla.common.net.Network;
import dev.flotilla.raft.env.NodeMemory;
import dev.flotilla.raft.env.NodeMemory.Account;
import io.grpc.Status;
import io.grpc.stub.CallStreamObserver;
import io.netty.channel.EventLoop;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The outgoing half of one gRPC stream to another node. gRPC would buffer without limit, so
 * messages wait here until it is ready. The queue is bounded in bytes and refuses messages beyond
 * that (hazard H54 in docs/internals/hazards.md). Any thread may offer; one event loop sends.
 */
final class PeerStream<M extends MessageLite> {
  private final StreamType<M> type;

  private final EventLoop loop;
  private final long maxBytes;
  private final TransportStats stats;
  private final NodeMemory memory;
  private final ConcurrentLinkedQueue<M> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private volatile boolean ended;
  private @Nullable CallStreamObserver<M> out;

  PeerStream(
      StreamType<M> type, EventLoop loop, long maxBytes, TransportStats stats, NodeMemory memory) {
    this.memory = memory;
    this.type = type;
    this.loop = loop;
    this.maxBytes = maxBytes;
    this.stats = stats;
  }

  EventLoop loop() {
    return loop;
  }

  /** Attaches the gRPC stream. Must be called before all other methods. */
  void attach(CallStreamObserver<M> outgoing) {
    out = outgoing;
  }

  /**
   * Sends the handshake message before all queued messages, whatever the queue's limit. Called on
   * the event loop, or before the stream is established.
   */
  void sendHello(M hello) {
    if (out != null && !ended) {
      out.onNext(hello);
    }
  }

  /** Queues a message. Returns false if the queue is full or the stream has ended. */
  boolean offer(M message) {
    int size = message.getSerializedSize();
    if (ended) {
      return false;
    }
    long before = queuedBytes.getAndAdd(size);
    if (before + size > maxBytes || !memory.tryReserve(Account.PEERS_OUT, size, before)) {
      queuedBytes.addAndGet(-size);
      return false;
    }
    queue.add(message);
    scheduleDrain();
    return true;
  }

  /** Sends queued messages as soon as gRPC is ready. */
  void scheduleDrain() {
    if (!drainScheduled.get() && drainScheduled.compareAndSet(false, true)) {
      execute(this::drain);
    }
  }

  private void drain() {
    // Cleared first, so that a later offer wakes the loop again.
    drainScheduled.set(false);
    while (!ended && out != null && out.isReady()) {
      M message = queue.poll();
      if (message == null) {
        return;
      }
      int size = message.getSerializedSize();
      queuedBytes.addAndGet(-size);
      memory.release(Account.PEERS_OUT, size);
      out.onNext(message);
      stats.recordSent(type.count(message), size);
    }
    if (ended) {
      discard();
    }
  }

  /** Drops and counts the queued messages after the connection was lost. */
  void onConnectionLost() {
    ended = true;
    execute(this::discard);
  }

  private void discard() {
    for (M message = queue.poll(); message != null; message = queue.poll()) {
      memory.release(Account.PEERS_OUT, message.getSerializedSize());
      stats.recordDropped(type.count(message));
    }
  }

  void end(Status reason) {
    execute(() -> {
      if (!ended && out != null) {
        ended = true;
        out.onError(reason.asRuntimeException());
      }
      discard();
    });
  }

  /** Sends the messages that gRPC accepts now, then completes the stream. */
  void finish() {
    execute(() -> {
      drain();
      if (!ended && out != null) {
        ended = true;
        out.onCompleted();
      }
      discard();
    });
  }

  /** Runs the action on the event loop, or ends the stream if that loop has shut down. */
  private void execute(Runnable action) {
    if (!Network.execute(loop, action)) {
      ended = true;
    }
  }
}
