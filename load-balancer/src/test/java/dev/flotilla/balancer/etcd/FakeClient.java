package dev.flotilla.balancer.etcd;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;

/** An in-memory gRPC client whose flow control the test drives. */
class FakeClient<A> extends ServerCallStreamObserver<A> {
  final List<A> received = new ArrayList<>();

  /** Whether the client reads each message immediately. */
  boolean reads = true;

  /** Whether the call was ended by either side. */
  boolean over;

  /** The error with which the server ended the call. */
  Status status = Status.OK;

  private boolean ready = true;
  private boolean cancelled;
  private Runnable onReady = () -> {};
  private Runnable onCancel = () -> {};

  /** Reads everything that it has been sent. */
  void read() {
    if (!ready) {
      ready = true;
      onReady.run();
    }
  }

  void hangUp() {
    cancelled = true;
    over = true;
    onCancel.run();
  }

  @Override
  public void onNext(A message) {
    if (!cancelled) {
      received.add(message);
      ready = reads;
    }
  }

  @Override
  public void onError(Throwable error) {
    status = Status.fromThrowable(error);
    over = true;
  }

  @Override
  public void onCompleted() {
    over = true;
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public boolean isReady() {
    return ready && !cancelled;
  }

  @Override
  public void setOnReadyHandler(Runnable handler) {
    onReady = handler;
  }

  @Override
  public void setOnCancelHandler(Runnable handler) {
    onCancel = handler;
  }

  @Override
  public void disableAutoRequest() {}

  @Override
  public void request(int count) {}

  @Override
  public void setCompression(String compression) {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void setMessageCompression(boolean enable) {}
}
