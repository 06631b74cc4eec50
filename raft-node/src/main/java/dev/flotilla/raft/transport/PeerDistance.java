package dev.flotilla.raft.transport;

import dev.flotilla.net.Network;
import dev.flotilla.proto.link.RoundTrip;
import dev.flotilla.proto.raft.v1.MessageBatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Determines whether a peer is distant (in another data centre), by timing pings that the peer's
 * network thread answers. One fast reply proves that the peer is near, and stops the pings until
 * the next connection. So neither a busy machine nor a congested link can later make a near peer
 * look distant. A peer whose release does not answer pings counts as near. Thread-safe.
 */
final class PeerDistance {
  /**
   * The number of consecutive slow replies that make a peer distant. The first replies of a cold
   * JVM are always slow.
   */
  private static final int PROOFS = 8;

  private static final long PAUSE_MILLIS = 1_000;

  private final Network network;
  private final Consumer<MessageBatch> sender;
  private volatile long nanos;
  private volatile boolean isSilent;

  // Guarded by this.
  private RoundTrip roundTrip = new RoundTrip();
  private int answers;

  /** The send time of the outstanding ping, or 0 if there is none. */
  private long awaited;

  /** Creates an instance that sends its pings through {@code sender}, which must not block. */
  PeerDistance(Network network, Consumer<MessageBatch> sender) {
    this.network = network;
    this.sender = sender;
  }

  /**
   * Returns the round-trip time to a distant peer, even an unresponsive one, or 0 for a near peer.
   */
  long nanos() {
    return nanos;
  }

  /**
   * Returns whether to send the peer pulses (out-of-band heartbeats), which requires that it is
   * distant and has not failed to answer pings on the current connection.
   */
  boolean takesPulses() {
    return nanos > 0 && !isSilent;
  }

  /** Restarts the measurement for a new connection, since the peer may have moved. */
  synchronized void measureAnew() {
    roundTrip = new RoundTrip();
    answers = 0;
    ping();
    if (nanos > 0) {
      RoundTrip ofConnection = roundTrip;
      later(() -> noteSilence(ofConnection));
    }
  }

  /**
   * Stops pulses if no ping was answered on this connection, because the peer may have been
   * downgraded to a release that mistakes a pulse for a regular heartbeat. The peer may also just
   * be slow, so it remains distant, and leaders keep retaining the log entries that it needs.
   */
  private synchronized void noteSilence(RoundTrip ofConnection) {
    if (roundTrip == ofConnection && answers == 0) {
      isSilent = true;
    }
  }

  /** Sends a ping, which supersedes any outstanding ping that a broken connection may have lost. */
  synchronized void ping() {
    awaited = System.nanoTime() | 1;
    sender.accept(MessageBatch.newBuilder().setPing(awaited).build());
  }

  synchronized void onPong(long sentNanos) {
    if (sentNanos != awaited) {
      return;
    }
    awaited = 0;
    isSilent = false;
    long now = System.nanoTime();
    roundTrip.add(now, now - sentNanos);
    if (roundTrip.distanceNanos() == 0) {
      nanos = 0;
    } else if (++answers < PROOFS) {
      ping();
    } else {
      nanos = roundTrip.distanceNanos();
      int answersSoFar = answers;
      later(() -> resume(answersSoFar));
    }
  }

  private void later(Runnable task) {
    try {
      var _ = network.nextLoop().schedule(task, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException networkClosed) {
      // The network is closed, so the measurement is no longer needed.
    }
  }

  private synchronized void resume(int answersSoFar) {
    if (awaited == 0 && answers == answersSoFar) {
      ping();
    }
  }
}
