package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.Permit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The caller of a Redis connection, and its place in the gauges of running and waiting calls. */
final class ConnectionQuota implements AutoCloseable {

  private final AdmissionControl admission;

  /** The handle for all reservations. */
  private volatile Permit permit;

  private @Nullable AtomicInteger gauge;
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

  void countAsRunning() {
    countIn(admission.inFlight);
  }

  void countAsWaiting() {
    countIn(admission.waiting);
  }

  private void countIn(AtomicInteger next) {
    if (!next.equals(gauge) && !closed) {
      stopCounting();
      gauge = next;
      next.incrementAndGet();
    }
  }

  void stopCounting() {
    if (gauge != null) {
      gauge.decrementAndGet();
      gauge = null;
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
    stopCounting();
  }
}
