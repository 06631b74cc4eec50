package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment.Timer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.StoreState;
import dev.flotilla.proto.mvcc.v1.Tick;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Implements etcd's physical compaction and defragmentation by waiting until groups have reclaimed
 * their disk space. Only each group's leader is polled; the other replicas do the same work
 * concurrently.
 */
record SpaceReclaimer(EtcdStore store, HostCluster cluster, Timer timer) {
  private static final long POLL_NANOS = 50_000_000L;

  /** Limits the wait to ten minutes. The group continues the work after the call has timed out. */
  private static final int MAX_POLLS = 12_000;

  /** The command that makes a group reclaim disk space. */
  private static final Command RECLAIM =
      Command.newBuilder().setTick(Tick.newBuilder().setReclaimSpace(true)).build();

  private static final ByteString RECLAIM_SHARDED =
      dev.flotilla.proto.kv.v1.Command.newBuilder()
          .setTick(dev.flotilla.proto.kv.v1.Tick.newBuilder().setReclaimSpace(true))
          .build()
          .toByteString();

  /** Completes when compacted history has been removed. */
  CompletableFuture<?> awaitRemoval(EtcdCall call) {
    return await(store, StoreState::getRemoving, call);
  }

  /** Reclaims disk space in the etcd group and all sharded groups, and completes afterwards. */
  CompletableFuture<?> defragment(EtcdCall call) {
    CompletableFuture<?> done =
        awaitRemoval(call)
            .thenCompose(_ -> store.execute(RECLAIM, call.options()))
            .thenCompose(_ -> await(store, StoreState::getReclaiming, call));
    for (int group : cluster.shardedGroups()) {
      done = CompletableFuture.allOf(done, defragmentSharded(group, call));
    }
    return done;
  }

  private CompletableFuture<?> defragmentSharded(int group, EtcdCall call) {
    return cluster
        .execute(new RawRequest.Command(group, RECLAIM_SHARDED), call.options())
        .thenCompose(answer -> {
          if (answer instanceof KvAnswer.Failed failed) {
            throw EtcdErrors.ofCommand(failed);
          }
          // Sharded groups support the same state query as the etcd group.
          return await(
              new EtcdStore(store.service(), group, store.identity()),
              StoreState::getReclaiming,
              call);
        });
  }

  private CompletableFuture<Boolean> await(
      EtcdStore group, Predicate<StoreState> isBusy, EtcdCall call) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    poll(group, isBusy, call, MAX_POLLS, done);
    return done;
  }

  private void poll(
      EtcdStore group,
      Predicate<StoreState> isBusy,
      EtcdCall call,
      int pollsLeft,
      CompletableFuture<Boolean> done) {
    var _ =
        group
            .state(call.options())
            .whenComplete((state, error) -> {
              if (error != null) {
                done.completeExceptionally(error);
              } else if (!isBusy.test(state.result().getState())) {
                done.complete(true);
              } else if (pollsLeft == 0 || call.remainingNanos() <= POLL_NANOS) {
                done.completeExceptionally(EtcdErrors.timedOut());
              } else {
                timer.after(POLL_NANOS, () -> poll(group, isBusy, call, pollsLeft - 1, done));
              }
            });
  }
}
