package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.RequestKind;
import org.jspecify.annotations.Nullable;

/** The caller of a Redis connection, and its one place among the requests in flight. */
final class ConnectionQuota implements AutoCloseable {

  private final AdmissionControl admission;

  /** The handle for all reservations. It counts as in flight only after {@link #countAs}. */
  private volatile Permit permit;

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

  /** Counts the connection as an in-flight request of this kind, or returns false at its limit. */
  boolean countAs(RequestKind kind) {
    if (countedKind != kind && permit.countAs(kind)) {
      countedKind = kind;
    }
    return countedKind == kind;
  }

  void stopCounting() {
    if (countedKind != null) {
      permit.stopCounting();
      countedKind = null;
    }
  }

  @Override
  public void close() {
    closed = true;
    release();
  }

  private void release() {
    permit.close();
    admission.disconnect(permit.caller());

    countedKind = null;
  }
}
