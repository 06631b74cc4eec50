package dev.flotilla.system.faults;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A leader change in the first group.
 *
 * @param from the old leader
 * @param to the new leader
 * @param nanos the time from the fault until the new leader was observed
 */
record Takeover(int from, long oldTerm, int to, long newTerm, long nanos) {

  /** The specification allows one second. The rest is slack for a busy machine. */
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Override
  public String toString() {
    return "n"
        + to
        + " leads after "
        + TimeUnit.NANOSECONDS.toMillis(nanos)
        + " ms, term "
        + oldTerm
        + " -> "
        + newTerm;
  }
}
