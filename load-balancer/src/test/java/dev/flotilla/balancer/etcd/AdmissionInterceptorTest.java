package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AdmissionInterceptorTest {
  /** A caller may have one operation in flight. */
  private final AdmissionControl gate =
      TestGates.open(
          new NoGroups(),
          new AdmissionLimits(64, 64, MemoryPlan.forHeap(64 << 20), Duration.ofSeconds(5)),
          new SimpleMeterRegistry());

  private final AdmissionInterceptor admission = new AdmissionInterceptor(gate);
  private final List<Object> received = new ArrayList<>();

  @BeforeEach
  void leaveNoMemoryForMoreOperations() {
    TestGates.fillOperationMemory(gate);
  }

  @Test
  void aCallerWithTooManyCallsIsRefusedUntilOneEnds() {
    Call<PutRequest, PutResponse> first = new Call<>(KVGrpc.getPutMethod());
    ServerCall.Listener<PutRequest> running = start(first);
    assertThat(first.status).isNull();

    Call<PutRequest, PutResponse> second = new Call<>(KVGrpc.getPutMethod());
    start(second);
    assertThat(second.status).isEqualTo(AdmissionInterceptor.TOO_MANY_REQUESTS);

    running.onComplete();
    Call<PutRequest, PutResponse> third = new Call<>(KVGrpc.getPutMethod());
    start(third).onCancel();
    assertThat(third.status).isNull();
  }

  /**
   * Watches are admitted even at the in-flight limit, because a client never retries a rejected
   * watch.
   */
  @Test
  void watchesTakeNoneOfTheCallersOperations() {
    ServerCall.Listener<PutRequest> running = start(new Call<>(KVGrpc.getPutMethod()));
    for (int i = 0; i < 10; i++) {
      Call<?, ?> watch = new Call<>(WatchGrpc.getWatchMethod());
      start(watch);
      assertThat(watch.status).isNull();
    }
    running.onComplete();
    Call<PutRequest, PutResponse> put = new Call<>(KVGrpc.getPutMethod());
    start(put);
    assertThat(put.status).isNull();
  }

  @Test
  void aRequestThatFindsNoMemoryIsRefusedAndNotServed() {
    Call<PutRequest, PutResponse> call = new Call<>(KVGrpc.getPutMethod());
    ServerCall.Listener<PutRequest> running = start(call);
    running.onMessage(
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[20 << 20])).build());
    running.onHalfClose();
    assertThat(call.status).isEqualTo(AdmissionInterceptor.TOO_MANY_REQUESTS);
    assertThat(received).isEmpty();
    running.onComplete();
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void aWaitingLockRequestHoldsMemoryUntilItIsCancelled() {
    ServerCall.Listener<LockRequest> waiting = start(new Call<>(LockGrpc.getLockMethod()));
    waiting.onMessage(
        LockRequest.newBuilder().setName(ByteString.copyFrom(new byte[1 << 20])).build());
    assertThat(gate.memoryBytes()).isGreaterThan(1 << 20);
    waiting.onCancel();
    assertThat(gate.memoryBytes()).isZero();
  }

  @Test
  void aServiceThatFailsToStartHoldsNothing() {
    ServerCallHandler<PutRequest, PutResponse> broken =
        (_, _) -> {
          throw new IllegalStateException("as the test wants it");
        };
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() ->
              admission.interceptCall(new Call<>(KVGrpc.getPutMethod()), new Metadata(), broken))
          .hasMessage("as the test wants it");
    }
  }

  private <Q, A> ServerCall.Listener<Q> start(Call<Q, A> call) {
    return admission.interceptCall(
        call,
        new Metadata(),
        (_, _) -> {
          assertThat(AdmissionInterceptor.PERMIT.get()).isNotNull();
          return new ServerCall.Listener<>() {
            @Override
            public void onMessage(Q message) {
              received.add(message);
            }
          };
        });
  }

  /** A fake call that records the status it was closed with. */
  private static final class Call<Q, A> extends ServerCall<Q, A> {
    private final MethodDescriptor<Q, A> method;
    @Nullable Status status;

    Call(MethodDescriptor<Q, A> method) {
      this.method = method;
    }

    @Override
    public void close(Status as, Metadata trailers) {
      assertThat(status).isNull();
      status = as;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }
}
