package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.watch.Watcher;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.net.ReplyBudget;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves etcd's {@code Election.Observe} call, which streams the current leader and then every
 * change of the leader or its value. The observer watches the leader's key. When that is deleted,
 * it reads the leader at the revision of the deletion, so no leader is skipped. State is confined
 * to the event loop.
 */
final class LeaderObserver extends OpenCall<LeaderResponse> {
  private final ByteString name;
  private final StreamMemory memory;
  private @Nullable Watcher watcher;

  LeaderObserver(
      OpenCalls calls,
      ByteString name,
      StreamObserver<LeaderResponse> observer,
      ReplyBudget.@Nullable Account replyMemory) {
    super(calls, EtcdCall.current(), observer);
    this.name = name;
    this.memory =
        new StreamMemory(
            calls,
            this,
            replyMemory,
            () -> {
              if (watcher != null) {
                feed.resume(watcher);
              }
            });
    loop.execute(() -> {
      calls.add(this);
      readLeader(0);
    });
  }

  /** Reads the leader at the revision, or the current one for 0, and starts watching it. */
  private void readLeader(long revision) {
    // feed.add() needs the store's current and compacted revisions (its state), because a feed
    // without other watchers starts after that current revision. Read the state first, so that the
    // feed does not start beyond the revision at which the current leader is read.
    // The read has its own permit, because this call's would keep the memory as long as the stream.
    EtcdCall read =
        new EtcdCall(call.permit().sequentialChild(), call.deadline(), call.needsLeader());
    store
        .state(call.options())
        .thenCompose(storeState ->
            LockQueues.readHolder(store, read, name, revision)
                .thenAcceptAsync(range -> onLeaderRead(range, revision, storeState), loop))
        .whenComplete((_, _) -> read.permit().close())
        .exceptionally(error -> {
          loop.execute(() -> recover(EtcdErrors.statusOf(error), revision));
          return null;
        });
  }

  private void onLeaderRead(RangeResponse range, long revision, MvccAnswer.Read storeState) {
    if (ended) {
      return;
    }
    long readRevision = revision == 0 ? range.getHeader().getRevision() : revision;
    KeyInterval watched = KeyInterval.ofPrefix(LockKeys.prefix(name));
    if (range.getKvsCount() > 0) {
      KeyValue leader = range.getKvs(0);
      ResponseHeader header = range.getHeader().toBuilder().setRevision(readRevision).build();
      if (!memory.trySend(leader.getSerializedSize(), () -> send(leader, header))) {
        loop.retry(() -> readLeader(readRevision));
        return;
      }
      watched = KeyInterval.ofKey(leader.getKey());
    }
    watch(watched, range.getKvsCount() > 0, readRevision + 1, storeState);
  }

  /** Watches the leader's key or, without a leader, the election's prefix, for the next change. */
  private void watch(
      KeyInterval interval, boolean hasLeader, long from, MvccAnswer.Read storeState) {
    // False means that the events need no previous values.
    Watcher next =
        new Watcher(interval, false, from) {
          @Override
          protected boolean isReady() {
            return memory.isReady();
          }

          @Override
          protected boolean onEvents(List<Event> events, long upTo) {
            long bytes = events.stream().mapToLong(Event::getSerializedSize).sum();
            return memory.trySend(bytes, () -> deliver(events));
          }

          private void deliver(List<Event> events) {
            for (Event event : events) {
              long revision = event.getKv().getModRevision();
              if (!hasLeader
                  || event.getType() == Event.EventType.DELETE
                  || !call.permit().permissionsIn(store.group()).mayRead(interval)) {
                stopWatching();
                readLeader(revision);
                return;
              }
              send(event.getKv(), store.header(feed.term(), revision));
            }
          }

          @Override
          protected void onFailure() {
            fail(EtcdErrors.error(Status.UNAVAILABLE, "the observer failed").getStatus());
          }

          @Override
          protected void onCompacted(long compactRevision) {
            readLeader(0);
          }
        };
    watcher = next;
    feed.add(next, storeState);
  }

  private void send(KeyValue leader, ResponseHeader header) {
    client.onNext(LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
  }

  private void recover(Status error, long revision) {
    if (ended) {
      return;
    }
    switch (error.getCode()) {
      case OUT_OF_RANGE -> readLeader(0); // compacted meanwhile
      case UNAVAILABLE, RESOURCE_EXHAUSTED -> {
        // This is about the Raft leader, not the election's leader.
        if (call.needsLeader()) {
          fail(error);
        } else {
          loop.after(LockQueues.RETRY_NANOS, () -> readLeader(revision));
        }
      }
      default -> fail(EtcdErrors.ofLock(error.asRuntimeException(), call).getStatus());
    }
  }

  /** Ends the call if the client has lost its read permission. */
  @Override
  void tick(long nowNanos) {
    if (!call.permit()
        .permissionsIn(store.group())
        .mayRead(KeyInterval.ofPrefix(LockKeys.prefix(name)))) {
      fail(EtcdErrors.ofLock(EtcdErrors.permissionDenied(), call).getStatus());
    }
  }

  @Override
  void release() {
    stopWatching();
  }

  private void stopWatching() {
    if (watcher != null) {
      feed.remove(watcher);
      watcher = null;
    }
  }
}
