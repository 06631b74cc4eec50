package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.admission.TrackedOperation;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.common.admission.AdmissionQueue;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The context of an etcd call in progress.
 *
 * @param deadline the client's deadline, or null to use the default request timeout
 * @param needsLeader whether the call fails instead of waiting while there is no leader
 * @param operation collects the call's latency breakdown, or null if the call is not recorded
 */
record EtcdCall(
    Permit permit,
    @Nullable Deadline deadline,
    boolean needsLeader,
    @Nullable TrackedOperation operation) {

  EtcdCall(Permit permit, @Nullable Deadline deadline, boolean needsLeader) {
    this(permit, deadline, needsLeader, null);
  }

  EtcdCall withOperation(TrackedOperation recorded) {
    return new EtcdCall(permit, deadline, needsLeader, recorded);
  }

  static EtcdCall current() {
    Permit permit = AdmissionInterceptor.PERMIT.get();
    if (permit == null) {
      throw new IllegalStateException("a client's call has not passed the gate");
    }
    return new EtcdCall(
        permit, Context.current().getDeadline(), AdmissionInterceptor.NEEDS_LEADER.get());
  }

  /** Returns the options for this call's next request to the group, with the remaining timeout. */
  CallOptions options() {
    CallOptions remaining =
        deadline == null ? CallOptions.DEFAULT : new CallOptions(remainingNanos(), null);
    return operation == null ? remaining : operation.withTimer(remaining);
  }

  /** Returns the caller's user name, or an empty string if the caller is not authenticated. */
  String user() {
    Principal principal = permit.caller().principal();
    return principal == null ? "" : principal.user();
  }

  /** Reserves memory for part of the response. The future fails if none is available in time. */
  CompletableFuture<@Nullable Void> reserve(int bytes) {
    return permit
        .reserve(bytes, Math.min(remainingNanos(), AdmissionQueue.MAX_WAIT_NANOS))
        .thenApply(reserved -> {
          if (!reserved) {
            throw EtcdErrors.tooManyRequests();
          }
          return null;
        });
  }

  long remainingNanos() {
    return deadline == null
        ? Long.MAX_VALUE
        : Math.max(1, deadline.timeRemaining(TimeUnit.NANOSECONDS));
  }
}
