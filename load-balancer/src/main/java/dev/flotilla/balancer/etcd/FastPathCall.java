package dev.flotilla.balancer.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.flotilla.balancer.admission.Permit;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A parsed unary etcd request whose response has a bounded size. Such a request can run on a fast
 * path, without a grpc-java call or context.
 */
public final class FastPathCall {
  /** The status of any call whose deadline has passed, with etcd's error text. */
  public static final Status DEADLINE_EXCEEDED =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

  private final Function<EtcdCall, CompletableFuture<? extends MessageLite>> handler;

  private FastPathCall(Function<EtcdCall, CompletableFuture<? extends MessageLite>> handler) {
    this.handler = handler;
  }

  /**
   * Executes the request. The first three arguments are those of {@link EtcdCall}.
   *
   * @param done receives the response and OK, or null and the error; may be called on any thread
   */
  public void execute(
      Permit permit,
      @Nullable Deadline deadline,
      boolean needsLeader,
      BiConsumer<@Nullable MessageLite, Status> done) {
    CompletableFuture<? extends MessageLite> response;
    try {
      response = handler.apply(new EtcdCall(permit, deadline, needsLeader));
    } catch (RuntimeException e) {
      response = CompletableFuture.failedFuture(e);
    }
    var _ =
        response.whenComplete((answer, error) ->
            done.accept(answer, error == null ? Status.OK : failure(error, deadline)));
  }

  /**
   * Maps a failure to a status. A request that is retried until its deadline fails with the last
   * transient error, such as a missing leader, which becomes DEADLINE_EXCEEDED.
   */
  private static Status failure(Throwable error, @Nullable Deadline deadline) {
    Status status = EtcdErrors.statusOf(error);
    boolean isTransient =
        status.getCode() == Status.Code.UNAVAILABLE
            || status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    return isTransient && deadline != null && deadline.isExpired() ? DEADLINE_EXCEEDED : status;
  }

  /** A gRPC method whose requests may qualify for the fast path. */
  public static final class Method<Q extends MessageLite> {
    private final MethodDescriptor<Q, ?> descriptor;
    private final Parser<Q> parser;
    private final Predicate<Q> hasSmallResponse;
    private final MethodTable.UnaryHandler<Q, ? extends MessageLite> handler;

    <A extends MessageLite> Method(
        MethodDescriptor<Q, A> descriptor,
        Parser<Q> parser,
        Predicate<Q> hasSmallResponse,
        MethodTable.UnaryHandler<Q, A> handler) {
      this.descriptor = descriptor;
      this.parser = parser;
      this.hasSmallResponse = hasSmallResponse;
      this.handler = handler;
    }

    public MethodDescriptor<?, ?> descriptor() {
      return descriptor;
    }

    /**
     * Parses a request, or returns null if it is malformed or its response may be large. The buffer
     * is not retained.
     */
    public @Nullable FastPathCall parse(ByteBuffer message) {
      try {
        Q request = parser.parseFrom(message);
        return hasSmallResponse.test(request)
            ? new FastPathCall(call ->
                AdmissionInterceptor.tryReserve(call.permit(), request)
                    ? handler.handle(request, call)
                    : CompletableFuture.<MessageLite>failedFuture(EtcdErrors.tooManyRequests()))
            : null;
      } catch (InvalidProtocolBufferException e) {
        return null;
      }
    }
  }
}
