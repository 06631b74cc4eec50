package dev.flotilla.balancer.etcd;

import dev.flotilla.common.net.CallAttributes;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Collects the handlers of the etcd API's gRPC methods, and builds the service definitions. A unary
 * handler returns a response or fails with etcd's error, and the table sends either to the client.
 */
final class MethodTable {
  /** Handles a unary call. The future reports an error with a {@link StatusRuntimeException}. */
  @FunctionalInterface
  interface UnaryHandler<Q, A> {
    CompletableFuture<A> handle(Q request, EtcdCall call);
  }

  private final Map<String, ServerServiceDefinition.Builder> services = new LinkedHashMap<>();

  private final EtcdCallRecorder recorder;

  MethodTable(EtcdCallRecorder recorder) {
    this.recorder = recorder;
  }

  <Q, A> void addUnary(MethodDescriptor<Q, A> method, UnaryHandler<Q, A> delegate) {
    UnaryHandler<Q, A> handler = recorder.instrument(method, delegate);
    ServerCalls.UnaryMethod<Q, A> send =
        (request, client) ->
            handler
                .handle(request, EtcdCall.current())
                .whenComplete((answer, error) -> {
                  if (error == null) {
                    client.onNext(answer);
                    client.onCompleted();
                  } else {
                    client.onError(EtcdErrors.statusOf(error).asRuntimeException());
                  }
                });
    add(method, ServerCalls.asyncUnaryCall(send));
  }

  /** Registers a unary method that is served without querying the store. */
  <Q, A> void addLocal(MethodDescriptor<Q, A> method, Function<Q, A> handler) {
    addUnary(method, (request, _) -> CompletableFuture.completedFuture(request).thenApply(handler));
  }

  /** Registers a method that always fails. */
  <Q, A> void addFailing(
      MethodDescriptor<Q, A> method, Function<Q, StatusRuntimeException> reason) {
    addObserverBased(method, (request, client) -> client.onError(reason.apply(request)));
  }

  /** Registers a single-request method whose handler responds and ends the call itself. */
  <Q, A> void addObserverBased(
      MethodDescriptor<Q, A> method, BiConsumer<Q, StreamObserver<A>> handler) {
    add(
        method,
        method.getType().serverSendsOneMessage()
            ? ServerCalls.<Q, A>asyncUnaryCall(handler::accept)
            : ServerCalls.<Q, A>asyncServerStreamingCall(handler::accept));
  }

  /** Like {@link #addObserverBased}, but also counts each call in the load statistics. */
  <Q, A> void addLockMethod(
      MethodDescriptor<Q, A> method, BiConsumer<Q, StreamObserver<A>> handler) {
    addObserverBased(
        method,
        (request, client) -> {
          recorder.count(method, request, EtcdCall.current().permit());
          handler.accept(request, client);
        });
  }

  /** Registers a bidirectional streaming method. */
  <Q, A> void addBidiStreaming(
      MethodDescriptor<Q, A> method, ServerCalls.BidiStreamingMethod<Q, A> handler) {
    add(method, ServerCalls.asyncBidiStreamingCall(handler));
  }

  private <Q, A> void add(MethodDescriptor<Q, A> method, ServerCallHandler<Q, A> handler) {
    services
        .computeIfAbsent(String.valueOf(method.getServiceName()), ServerServiceDefinition::builder)
        .addMethod(method, handler);
  }

  /** Builds the services, with an interceptor that gives handlers the connection's attributes. */
  List<ServerServiceDefinition> definitions() {
    return services.values().stream()
        .map(service -> ServerInterceptors.intercept(service.build(), new CallAttributes()))
        .toList();
  }
}
