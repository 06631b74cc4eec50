package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.client.history.TaskLoop;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * The base class of long-lived etcd calls: streams, and calls that wait for a lock. State is
 * confined to the event loop.
 */
abstract class OpenCall<A> {
  final EtcdStore store;

  final EventFeed feed;

  final TaskLoop loop;
  final EtcdCall call;
  final ServerCallStreamObserver<A> client;
  boolean ended;
  private final OpenCalls calls;

  /**
   * Installs the cancellation handler. This constructor must be called from the service method,
   * because gRPC rejects handlers that are set later.
   */
  OpenCall(OpenCalls calls, EtcdCall call, StreamObserver<A> client) {
    this.calls = calls;
    this.store = calls.store;
    this.feed = calls.eventFeed;
    this.loop = calls.loop;
    this.call = call;
    this.client = (ServerCallStreamObserver<A>) client;
    this.client.setOnCancelHandler(() -> loop.execute(this::end));
  }

  /** Whether the call fails instead of waiting while the store's Raft group has no leader. */
  boolean needsLeader() {
    return call.needsLeader();
  }

  /** Performs periodic checks. This method is called once per second. */
  void tick(long nowNanos) {}

  /** Releases the call's resources. This method is called exactly once, however the call ends. */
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
