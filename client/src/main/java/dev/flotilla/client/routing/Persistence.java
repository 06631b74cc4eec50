package dev.flotilla.client.routing;

import org.jspecify.annotations.Nullable;

/**
 * Lets a caller end a call before its deadline, or keep it beyond. The router asks on any thread,
 * so the methods must be quick and thread-safe.
 */
public interface Persistence {
  Persistence UNTIL_DEADLINE = new Persistence() {};

  /**
   * Asked before each attempt that follows a failed one, or a wait for a leader or a lock.
   *
   * @param inDoubt whether an earlier attempt may have taken effect
   * @return false ends the call
   */
  default boolean mayRepeat(boolean inDoubt) {
    return true;
  }

  /** Asked when a transaction would end with an unknown outcome. True gives it its time anew. */
  default boolean awaitsOutcome() {
    return false;
  }

  /**
   * Told what the call has waited for. It may be told of the same time again, as the wait goes on.
   *
   * @param group 0 = none in particular
   */
  default void waited(TimePart part, int group, long fromNanos, long toNanos) {}

  /** Told of each attempt after the first. */
  default void beganAgain() {}

  /** The span under which a balancer should trace the call; null = none. */
  default @Nullable TraceParent traceParent() {
    return null;
  }
}
