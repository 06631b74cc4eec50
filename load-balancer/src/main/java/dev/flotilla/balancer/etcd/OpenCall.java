package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.client.history.TaskLoop;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/** A call that stays open: a stream, or the wait for a lock. Its state is confined to the loop. */
abstract class OpenCall<A> {
  final EtcdStore store;
  final EventFeed feed;
  final TaskLoop loop;
  final EtcdCall call;
  final ServerCallStreamObserver<A> client;
  boolean ended;
  private final OpenCalls calls;

  /** Must be called from the service method: gRPC rejects handlers that are set later. */
  OpenCall(OpenCalls calls, EtcdCall call, StreamObserver<A> client) {
    this.calls = calls;
    this.store = calls.store;
    this.feed = calls.feed;
    this.loop = calls.loop;
    this.call = call;
    this.client = (ServerCallStreamObserver<A>) client;
    this.client.setOnCancelHandler(() -> loop.execute(this::end));
  }

  /** Whether the call fails while there is no leader. */
  boolean needsLeader() {
    return call.needsLeader();
  }

  /** Called every second. */
  void tick(long nowNanos) {}

  /** Called once, however the call ends. */
  void release() {}

  void fail(Status reason) {
    if (!ended) {
      end();
      client.onError(reason.asRuntimeException());
    }
  }

  final void end() {
    if (!ended) {
      ended = true;
      calls.remove(this);
      release();
    }
  }
}
