package dev.flotilla.bench.etcd;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/**
 * Adapts two callbacks to a gRPC {@link StreamObserver}. Completion is ignored, because the client
 * is the side that closes the stream.
 */
record CallbackObserver<T>(Consumer<T> onResponse, Runnable onFailure)
    implements StreamObserver<T> {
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
