package dev.flotilla.raft.transport;

import dev.flotilla.proto.health.v1.HeartbeatsGrpc;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkHeartbeatReply;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Answers the heartbeats with which nodes and balancers measure their links to this node. These are
 * health probes, unrelated to Raft's heartbeats.
 */
final class HeartbeatService extends HeartbeatsGrpc.HeartbeatsImplBase {
  private final HealthSource health;
  private final AtomicLong lastStreamId = new AtomicLong();
  private final Set<Call> open = ConcurrentHashMap.newKeySet();

  HeartbeatService(HealthSource health) {
    this.health = health;
  }

  /** Completes the open streams, which would otherwise delay the server's shutdown. */
  void endStreams() {
    open.forEach(Call::onCompleted);
  }

  @Override
  public StreamObserver<LinkHeartbeat> exchange(StreamObserver<LinkHeartbeatReply> observer) {
    var replies = (ServerCallStreamObserver<LinkHeartbeatReply>) observer;
    Call call = new Call(replies);
    open.add(call);
    // Once a cancel handler is set, gRPC drops a reply to a cancelled call instead of throwing.
    replies.setOnCancelHandler(() -> open.remove(call));
    return call;
  }

  private final class Call implements StreamObserver<LinkHeartbeat> {
    private final long streamId = lastStreamId.incrementAndGet();
    private final ServerCallStreamObserver<LinkHeartbeatReply> replies;

    Call(ServerCallStreamObserver<LinkHeartbeatReply> replies) {
      this.replies = replies;
    }

    @Override
    public synchronized void onNext(LinkHeartbeat heartbeat) {
      if (heartbeat.hasBalancer()) {
        health.onBalancerHeartbeat(streamId, heartbeat.getBalancer());
      }
      // Replies to a caller that does not read would pile up.
      if (open.contains(this) && replies.isReady()) {
        replies.onNext(LinkHeartbeatReply.getDefaultInstance());
      }
    }

    @Override
    public void onError(Throwable failure) {
      open.remove(this);
    }

    @Override
    public synchronized void onCompleted() {
      if (open.remove(this)) {
        replies.onCompleted();
      }
    }
  }
}
