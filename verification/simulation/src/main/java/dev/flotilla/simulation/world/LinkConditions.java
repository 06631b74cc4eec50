package dev.flotilla.simulation.world;

/**
 * The latency and fault rates of the simulated network's links. Rates are per million messages.
 *
 * @param delayNanos the minimum delay
 * @param jitterNanos the maximum random addition to the delay
 * @param lossPerMillion the rate of messages that are lost (between nodes) or reset the connection
 *     (to clients)
 * @param duplicatePerMillion the rate of messages that are delivered twice
 * @param replayPerMillion the rate of messages that are delivered again much later
 * @param slowPerMillion the rate of messages with an extra delay
 * @param slowNanos the maximum extra delay
 * @param ordered whether messages arrive in the order in which they were sent
 */
public record LinkConditions(
    long delayNanos,
    long jitterNanos,
    int lossPerMillion,
    int duplicatePerMillion,
    int replayPerMillion,
    int slowPerMillion,
    long slowNanos,
    boolean ordered) {

  /** A fast local network without faults. */
  public static final LinkConditions RELIABLE =
      new LinkConditions(
          /* delayNanos= */ 100_000,
          /* jitterNanos= */ 200_000,
          /* lossPerMillion= */ 0,
          /* duplicatePerMillion= */ 0,
          /* replayPerMillion= */ 0,
          /* slowPerMillion= */ 0,
          /* slowNanos= */ 0,
          /* ordered= */ true);
}
