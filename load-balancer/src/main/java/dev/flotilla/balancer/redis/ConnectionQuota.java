package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.RequestKind;
import org.jspecify.annotations.Nullable;

/**
 * The resources that a Redis connection holds from admission control: reserved memory, and at most
 * one unit of the limit on requests in flight. As with a small HTTP request, the first {@link
 * AdmissionControl#SMALL_BYTES} need no reservation.
 */
final class ConnectionQuota {
  /** The granularity of reservations, which lets most commands avoid admission control's lock. */
  private static final int STEP_BYTES = 16 << 10;

  private final AdmissionControl admission;

  /**
   * The handle for all reservations, which counts as a request in flight only after {@link
   * #countAs}.
   */
  private volatile Permit permit;

  private long reservedBytes;
  private @Nullable RequestKind countedKind;
  private boolean closed;

  ConnectionQuota(AdmissionControl admission, String address) {
    this.admission = admission;
    this.permit = admission.newUncountedPermit(admission.connect(address));
  }

  Permit permit() {
    return permit;
  }

  /** Releases all reservations, and charges future ones to this principal. */
  void switchPrincipal(@Nullable Principal principal) {
    if (!closed) {
      Caller next = admission.connect(permit.caller().address(), principal);
      release();
      permit = admission.newUncountedPermit(next);
    }
  }

  /**
   * Resizes the memory reservation. Returns false, without changing it, if too little memory is
   * available.
   *
   * @param headroomBytes the memory that a growing reservation must leave free for other requests
   */
  boolean tryResize(long bytes, long headroomBytes) {
    long steps = Math.ceilDiv(Math.max(0, bytes - AdmissionControl.SMALL_BYTES), STEP_BYTES);
    long missing = steps * STEP_BYTES - reservedBytes;
    if (missing > 0 && !permit.bodyMemory().tryAdd(missing + headroomBytes)) {
      return false;
    }
    if (missing != 0) {
      permit.bodyMemory().release(missing < 0 ? -missing : headroomBytes);
    }
    reservedBytes += missing;
    return true;
  }

  /**
   * Returns the memory that the connection may use: the reserved bytes plus those that need no
   * reservation.
   */
  long heldBytes() {
    return AdmissionControl.SMALL_BYTES + reservedBytes;
  }

  /**
   * Counts the connection as an in-flight request of this kind, such as a data operation or a long
   * wait. Returns false if that kind's limit is reached.
   */
  boolean countAs(RequestKind kind) {
    if (countedKind != kind && permit.countAs(kind)) {
      countedKind = kind;
    }
    return countedKind == kind;
  }

  void stopCounting() {
    permit.stopCounting();
    countedKind = null;
  }

  void close() {
    closed = true;
    release();
  }

  private void release() {
    permit.close();
    admission.disconnect(permit.caller());
    reservedBytes = 0;
    countedKind = null;
  }
}
