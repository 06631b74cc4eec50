package dev.flotilla.simulation.redis;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A step in a {@link RedisHistory}, and what its client has learned about it. */
final class SentStep {
  static final long NEVER = Long.MAX_VALUE;

  final RedisStep step;
  final long beganNanos;

  /** The balancer that got the step, or null if no client sent it. */
  final @Nullable SimulatedRedisPort port;

  /** The earlier steps of the same pipeline. */
  final List<SentStep> pipelinePredecessors;

  long endedNanos = NEVER;

  /** When the client learned that the outcome is unknown. */
  long timedOutNanos = NEVER;

  /** When the balancer began to count the client as blocked. */
  long blockedNanos = NEVER;

  /**
   * The reply, or null if there is none. Unless it was refused, a step without a reply may have
   * taken effect.
   */
  @Nullable String reply;

  boolean refused;

  SentStep(
      RedisStep step,
      long beganNanos,
      @Nullable SimulatedRedisPort port,
      List<SentStep> pipelinePredecessors) {
    this.step = step;
    this.beganNanos = beganNanos;
    this.port = port;
    this.pipelinePredecessors = pipelinePredecessors;
  }

  /** Returns whether the same balancer got this step after the other one, which timed out. */
  boolean followsTimeoutOf(SentStep other) {
    return other.timedOutNanos != NEVER
        && port == other.port
        && (other.timedOutNanos <= beganNanos || pipelinePredecessors.contains(other));
  }

  /** Returns whether this step was blocked at the other's balancer for all of the other's time. */
  boolean isBlockedDuring(SentStep other) {
    RedisStep.Wait wait = step.awaited();
    return wait != null
        && port == other.port
        && blockedNanos < other.beganNanos
        && other.endedNanos < beganNanos + wait.timeoutNanos();
  }

  @Override
  public String toString() {
    return "%s from %d to %d gave %s".formatted(step.lines(), beganNanos, endedNanos, reply);
  }
}
