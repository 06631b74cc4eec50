package dev.flotilla.raft.transport;

import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.common.net.Network;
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
  /** The consecutive slow replies that make a peer distant. A cold JVM's first ones are slow. */
  private static final int REQUIRED_SLOW_REPLIES = 8;

  private static final long PING_INTERVAL_MILLIS = 1_000;

  private final Network network;
  private final Consumer<MessageBatch> sender;
  private volatile long rttNanos;
  private volatile boolean isUnresponsive;

  // Guarded by this.
  private RoundTrip roundTrip = new RoundTrip();
  private int slowReplies;

  /** The send time of the outstanding ping, or 0 if there is none. */
  private long pingSentNanos;

  /** Creates an instance that sends its pings through {@code sender}, which must not block. */
  PeerDistance(Network network, Consumer<MessageBatch> sender) {
    this.network = network;
    this.sender = sender;
  }

  /** Returns the round-trip time to a distant peer, even a silent one, or 0 for a near peer. */
  long rttNanos() {
    return rttNanos;
  }

  /** Returns whether the peer is distant and has not ignored the pings on this connection. */
  boolean acceptsPulses() {
    return rttNanos > 0 && !isUnresponsive;
  }

  /** Restarts the measurement for a new connection, since the peer may have moved. */
  synchronized void restart() {
    roundTrip = new RoundTrip();
    slowReplies = 0;
    ping();
    if (rttNanos > 0) {
      RoundTrip measurement = roundTrip;
      schedule(() -> checkResponsive(measurement));
    }
  }

  /**
   * Stops pulses if no ping was answered on this connection. The peer may have been downgraded to a
   * release that knows neither pings nor pulses, and would mistake a pulse for a regular heartbeat.
   * The peer may also just be slow, so it still counts as distant: leaders retain the log entries
   * that a distant peer lacks, to avoid a snapshot transfer between data centres.
   */
  private synchronized void checkResponsive(RoundTrip measurement) {
    if (roundTrip == measurement && slowReplies == 0) {
      isUnresponsive = true;
    }
  }

  /** Sends a ping, which supersedes any outstanding ping that a broken connection may have lost. */
  synchronized void ping() {
    pingSentNanos = System.nanoTime() | 1;
    sender.accept(MessageBatch.newBuilder().setPing(pingSentNanos).build());
  }

  synchronized void onPong(long sentNanos) {
    if (sentNanos != pingSentNanos) {
      return;
    }
    pingSentNanos = 0;
    isUnresponsive = false;
    long now = System.nanoTime();
    roundTrip.add(now, now - sentNanos);
    // The WAN round-trip time is 0 if the replies are as fast as within one data centre.
    if (roundTrip.wanRttNanos() == 0) {
      rttNanos = 0;
    } else if (++slowReplies < REQUIRED_SLOW_REPLIES) {
      ping();
    } else {
      rttNanos = roundTrip.wanRttNanos();
      int repliesSoFar = slowReplies;
      schedule(() -> resume(repliesSoFar));
    }
  }

  private void schedule(Runnable task) {
    try {
      var _ = network.nextLoop().schedule(task, PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException networkClosed) {
      // The network is closed, so the measurement is no longer needed.
    }
  }

  private synchronized void resume(int repliesSoFar) {
    if (pingSentNanos == 0 && slowReplies == repliesSoFar) {
      ping();
    }
  }
}
