package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of a Raft client session: the client id and sequence numbers that make retried
 * commands to one group exactly-once. Numbers below the lowest in flight are never sent again, so
 * the state machine drops their results and rejects delayed duplicates.
 *
 * <p>Each group has a separate session, because the slowest command holds back the lowest number,
 * and a group without a leader must not delay the clean-up in others. A command whose slot migrates
 * stays in the session that numbered it. The slot's records of that session migrate with the slot,
 * so the slot's new group recognises a retry. The command counts as in flight meanwhile, so its
 * result is not dropped.
 */
public final class ClientSession {
  private final long clientHigh;
  private final long clientLow;

  /** A circular bitmap of [lowest, lowest + window), with a bit for each number in flight. */
  private final long[] inFlight;

  private final int window;
  private long lowest = 1;
  private long next = 1;

  /**
   * Creates a session with a random client id. The {@code window}, a power of two and at least 64,
   * limits the distance between the lowest and the newest number in flight.
   */
  public ClientSession(RandomGenerator random, int window) {
    if (window < 64 || Integer.bitCount(window) != 1) {
      throw new IllegalArgumentException("window must be a power of two from 64: " + window);
    }
    // Client id 0 means "no session" on the wire.
    this.clientHigh = random.nextLong() | 1;
    this.clientLow = random.nextLong();
    this.window = window;
    this.inFlight = new long[window / Long.SIZE];
  }

  /**
   * Returns the identity of a new command, or null when the window is full. Call {@link #end} when
   * the command will not be sent again.
   */
  public synchronized @Nullable CallerIdentity begin() {
    if (next - lowest >= window) {
      return null;
    }
    long seq = next++;
    inFlight[word(seq)] |= bit(seq);
    return new CallerIdentity(clientHigh, clientLow, seq, lowest);
  }

  /** Releases the sequence number of a command that will not be sent again. */
  public synchronized void end(long seq) {
    inFlight[word(seq)] &= ~bit(seq);
    while (lowest < next && (inFlight[word(lowest)] & bit(lowest)) == 0) {
      lowest++;
    }
  }

  synchronized long lowestInFlight() {
    return lowest;
  }

  private int word(long seq) {
    return (int) ((seq & (window - 1)) >>> 6);
  }

  private static long bit(long seq) {
    return 1L << (seq & 63);
  }
}
