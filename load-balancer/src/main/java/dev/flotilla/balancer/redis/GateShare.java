package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.gate.Caller;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.gate.RequestKind;
import org.jspecify.annotations.Nullable;

/**
 * The resources that a Redis connection holds from admission control: reserved memory, and at most
 * one unit of the limit on requests in flight. As with a small HTTP request, the first {@link
 * Gate#SMALL_BYTES} need no reservation.
 */
final class GateShare {
  /** The granularity of reservations, which lets most commands avoid admission control's lock. */
  private static final int STEP_BYTES = 16 << 10;

  private final Gate gate;
  private volatile Permit permit;
  private long reservedBytes;
  private @Nullable RequestKind counted;
  private boolean closed;

  GateShare(Gate gate, String address) {
    this.gate = gate;
    this.permit = gate.uncounted(gate.connect(address));
  }

  Permit permit() {
    return permit;
  }

  /** Releases all reservations, and charges future ones to this principal. */
  void handTo(@Nullable Principal principal) {
    if (!closed) {
      Caller next = gate.connect(permit.caller().address(), principal);
      release();
      permit = gate.uncounted(next);
    }
  }

  /**
   * Resizes the memory reservation. Returns false, without changing it, if too little memory is
   * available.
   *
   * @param headroomBytes the memory that a growing reservation must leave free for other requests
   */
  boolean tryHold(long bytes, long headroomBytes) {
    long steps = Math.ceilDiv(Math.max(0, bytes - Gate.SMALL_BYTES), STEP_BYTES);
    long missing = steps * STEP_BYTES - reservedBytes;
    if (missing > 0 && !permit.bodies().tryAdd(missing + headroomBytes)) {
      return false;
    }
    if (missing != 0) {
      permit.bodies().release(missing < 0 ? -missing : headroomBytes);
    }
    reservedBytes += missing;
    return true;
  }

  long heldBytes() {
    return Gate.SMALL_BYTES + reservedBytes;
  }

  /**
   * Counts the connection as an in-flight request of this kind, or returns false if there are too
   * many.
   */
  boolean countAs(RequestKind kind) {
    if (counted != kind && permit.countAs(kind)) {
      counted = kind;
    }
    return counted == kind;
  }

  void stopCounting() {
    permit.stopCounting();
    counted = null;
  }

  void close() {
    closed = true;
    release();
  }

  private void release() {
    permit.close();
    gate.disconnect(permit.caller());
    reservedBytes = 0;
    counted = null;
  }
}
