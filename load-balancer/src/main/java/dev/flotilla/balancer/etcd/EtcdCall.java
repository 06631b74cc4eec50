package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.gate.Pass;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.KvAnswer;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.range.KeyInterval;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The context of an etcd call in progress.
 *
 * @param pass the client's permissions and memory quota; null = the balancer's own call
 * @param deadline null = the router's default
 * @param needsLeader whether the call fails instead of waiting while there is no leader
 */
record EtcdCall(@Nullable Pass pass, @Nullable Deadline deadline, boolean needsLeader) {

  /** The call that the current thread has just received. */
  static EtcdCall current() {
    Pass pass = Admission.PASS.get();
    if (pass == null && !Admission.OWN_CALL.get()) {
      throw new IllegalStateException("a client's call has not passed the gate");
    }
    return new EtcdCall(pass, Context.current().getDeadline(), NeedsLeader.isSet());
  }

  /** Checks the client's current permissions. Returns the refusal, or null if allowed. */
  KvAnswer.@Nullable Failed decide(MvccRequest request) {
    return pass == null ? null : pass.decide(request);
  }

  /** Whether the client may read all these keys, also those that do not exist yet. */
  boolean mayRead(KeyInterval keys) {
    return pass == null || pass.mayRead(keys);
  }

  boolean mayWrite(KeyInterval keys) {
    return pass == null || pass.mayWrite(keys);
  }

  /**
   * Throws unless the client has a right for all these keys of a lease.
   *
   * @param right {@link #mayRead} or {@link #mayWrite}
   */
  void requireLeased(List<ByteString> keys, Predicate<KeyInterval> right) {
    for (ByteString key : keys) {
      if (pass != null && !right.test(KeyInterval.ofKey(key))) {
        pass.recordDenied("lease", key);
        throw EtcdErrors.permissionDenied();
      }
    }
  }

  boolean isUser() {
    return pass == null || pass.isUser();
  }

  KvAnswer.@Nullable Failed decideWatch(KeyInterval keys) {
    return pass == null ? null : pass.decideWatch(keys);
  }

  boolean holdWatch(int bytes) {
    return pass == null || pass.holdWatch(bytes);
  }

  void releaseWatch(int bytes) {
    if (pass != null) {
      pass.releaseWatch(bytes);
    }
  }

  /** Options for the next request of this call. */
  CallOptions options() {
    return deadline == null ? CallOptions.DEFAULT : new CallOptions(leftNanos(), null);
  }

  /** A larger answer is refused at once: its memory could never be reserved. */
  long maxAnswerBytes() {
    return pass == null
        ? EtcdLimits.MAX_RANGE_BYTES
        : Math.min(EtcdLimits.MAX_RANGE_BYTES, pass.maxAnswerBytes());
  }

  /** Waits for memory for a part of the answer. Completes with an error when there is none. */
  CompletableFuture<@Nullable Void> reserve(int bytes) {
    if (pass == null) {
      return CompletableFuture.completedFuture(null);
    }
    return pass.reserve(bytes, Math.min(leftNanos(), EtcdLimits.MEMORY_WAIT_NANOS))
        .thenApply(reserved -> {
          if (!reserved) {
            throw EtcdErrors.tooManyRequests();
          }
          return null;
        });
  }

  private long leftNanos() {
    return deadline == null
        ? Long.MAX_VALUE
        : Math.max(1, deadline.timeRemaining(TimeUnit.NANOSECONDS));
  }
}
