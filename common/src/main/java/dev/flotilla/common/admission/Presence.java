package dev.flotilla.common.admission;

/** Whether a request's client still waits for the answer, from the most to the least likely. */
public enum Presence {
  WAITING,
  /** The client closed its connection right after sending, and expects the request to run. */
  SENT_AND_CLOSED,
  /** The client closed its connection after waiting for a while, so it has probably timed out. */
  GAVE_UP;

  /** Just below the shortest timeout that is in common use. */
  private static final long MIN_TIMEOUT_NANOS = 90_000_000L;

  /** Returns the presence of a client that closes so long after its last byte. */
  public static Presence afterClosing(long silentNanos) {
    return silentNanos < MIN_TIMEOUT_NANOS ? SENT_AND_CLOSED : GAVE_UP;
  }
}
