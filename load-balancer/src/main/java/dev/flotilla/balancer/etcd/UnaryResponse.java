package dev.flotilla.balancer.etcd;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Sends the single answer of a call. */
final class UnaryResponse {
  private UnaryResponse() {}

  static <A> void send(CompletableFuture<A> answer, StreamObserver<A> client) {
    answer.whenComplete((value, error) -> {
      if (error == null) {
        send(value, client);
      } else {
        client.onError(EtcdErrors.statusOf(error).asRuntimeException());
      }
    });
  }

  /** Sends the answer of the lock or the election service, whose errors have one code. */
  static <A> void sendLock(CompletableFuture<A> answer, EtcdCall call, StreamObserver<A> client) {
    answer.whenComplete((value, error) -> {
      if (error == null) {
        send(value, client);
      } else {
        client.onError(EtcdErrors.ofLock(error, call));
      }
    });
  }

  static <A> void send(A answer, StreamObserver<A> client) {
    client.onNext(answer);
    client.onCompleted();
  }
}
