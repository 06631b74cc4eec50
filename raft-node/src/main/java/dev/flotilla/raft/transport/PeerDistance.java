package dev.flotilla.raft.transport;

import dev.flotilla.net.Network;
import dev.flotilla.proto.link.RoundTrip;
import dev.flotilla.proto.raft.v1.MessageBatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Finds out whether a peer is in another site, by pings that its event loop answers. One quick
 * answer proves that it is not, and ends the pings until the next connection. So neither a busy
 * machine nor a jammed link makes a near peer distant later. A release that answers no ping counts
 * as near. Thread-safe.
 */
final class PeerDistance {
  /** So many slow answers in a row make a peer distant. The first of a cold JVM are always slow. */
  private static final int PROOFS = 8;

  private static final long PAUSE_MILLIS = 1_000;

  private final Network network;
  private final Consumer<MessageBatch> sender;
  private volatile long nanos;
  private volatile boolean isSilent;

  // Guarded by this.
  private RoundTrip roundTrip = new RoundTrip();
  private int answers;

  /** When the ping was sent whose answer counts; 0 for none. */
  private long awaited;

  /**
   * @param sender must not block
   */
  PeerDistance(Network network, Consumer<MessageBatch> sender) {
    this.network = network;
    this.sender = sender;
  }

  /** The round trip to a distant peer, also while it is silent; otherwise 0. */
  long nanos() {
    return nanos;
  }

  /** Whether the peer is distant, and has not failed to answer on its present connection. */
  boolean takesPulses() {
    return nanos > 0 && !isSilent;
  }

  /** There is a new connection, maybe to another place. */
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
   * The peer may have gone back to a release that takes a pulse for a heartbeat. Or it is only
   * slow, so it keeps its distance, and with it the log that it needs.
   */
  private synchronized void noteSilence(RoundTrip ofConnection) {
    if (roundTrip == ofConnection && answers == 0) {
      isSilent = true;
    }
  }

  /** Also replaces a ping that a broken connection has lost. */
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
      // Nobody needs the figure any more.
    }
  }

  private synchronized void resume(int answersSoFar) {
    if (awaited == 0 && answers == answersSoFar) {
      ping();
    }
  }
}
