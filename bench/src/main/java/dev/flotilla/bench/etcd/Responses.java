package dev.flotilla.bench.etcd;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** Receives the responses of a stream that the client ends. */
record Responses<T>(Consumer<T> onResponse, Runnable onFailure) implements StreamObserver<T> {
  @Override
  public void onNext(T response) {
    onResponse.accept(response);
  }

  @Override
  public void onError(Throwable failure) {
    onFailure.run();
  }

  @Override
  public void onCompleted() {}
}
