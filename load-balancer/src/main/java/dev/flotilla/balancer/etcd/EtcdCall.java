package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.gate.OpenOperation;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.client.routing.CallOptions;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The context of an etcd call in progress.
 *
 * @param permit the client's permissions and memory quota
 * @param deadline null = the router's default
 * @param needsLeader whether the call fails instead of waiting while there is no leader
 * @param operation hears what its requests wait for; null = nobody does
 */
record EtcdCall(
    Permit permit,
    @Nullable Deadline deadline,
    boolean needsLeader,
    @Nullable OpenOperation operation) {

  /** How long an answer waits for memory. */
  private static final long MEMORY_WAIT_NANOS = 5_000_000_000L;

  EtcdCall(Permit permit, @Nullable Deadline deadline, boolean needsLeader) {
    this(permit, deadline, needsLeader, null);
  }

  EtcdCall of(OpenOperation open) {
    return new EtcdCall(permit, deadline, needsLeader, open);
  }

  /** The call that the current thread has just received. */
  static EtcdCall current() {
    Permit permit = Admission.PERMIT.get();
    if (permit == null) {
      throw new IllegalStateException("a client's call has not passed the gate");
    }
    return new EtcdCall(permit, Context.current().getDeadline(), Admission.NEEDS_LEADER.get());
  }

  /** Options for the next request of this call. */
  CallOptions options() {
    CallOptions left = deadline == null ? CallOptions.DEFAULT : new CallOptions(leftNanos(), null);
    return operation == null ? left : operation.timed(left);
  }

  /** The user who calls; empty without one. */
  String user() {
    Principal principal = permit.caller().principal();
    return principal == null ? "" : principal.user();
  }

  /** Waits for memory for a part of the answer. Completes with an error when there is none. */
  CompletableFuture<@Nullable Void> reserve(int bytes) {
    return permit
        .reserve(bytes, Math.min(leftNanos(), MEMORY_WAIT_NANOS))
        .thenApply(reserved -> {
          if (!reserved) {
            throw EtcdErrors.tooManyRequests();
          }
          return null;
        });
  }

  long leftNanos() {
    return deadline == null
        ? Long.MAX_VALUE
        : Math.max(1, deadline.timeRemaining(TimeUnit.NANOSECONDS));
  }
}
