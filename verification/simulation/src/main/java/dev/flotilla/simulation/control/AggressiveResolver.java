package dev.flotilla.simulation.control;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.resolver.LockResolver;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.RouterProcess;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs an additional {@link LockResolver}, the component that cleans up abandoned transactions,
 * which polls more often and treats recent locks as abandoned. This resolver aborts transactions
 * whose coordinators are still working. Doing so must be safe, because correctness may not depend
 * on a timeout.
 *
 * <p>This record alters the status that the resolver reads from {@code node}, and the requests that
 * it sends through {@code groups}.
 */
record AggressiveResolver(LockResolver.Node node, GroupCalls groups, int lockTimeoutMillis)
    implements LockResolver.Node, GroupCalls {
  private static final int TIMER_SPEEDUP = 10;
  private static final long REPORTED_LOCK_AGE_MILLIS = 60_000;

  /**
   * Starts the resolver in a simulated process, whose router sends requests to the groups' leaders.
   */
  static LockResolver start(
      LockResolver.Node node, RouterProcess routerProcess, int lockTimeoutMillis) {
    AggressiveResolver adapter =
        new AggressiveResolver(
            node, new RouterGroupCalls(routerProcess.router()), lockTimeoutMillis);
    RouterEnvironment normal = routerProcess.environment();
    RouterEnvironment fast =
        new RouterEnvironment(
            normal.ticker(),
            (nanos, task) -> routerProcess.after(nanos / TIMER_SPEEDUP, task),
            normal.random());
    LockResolver resolver =
        new LockResolver(adapter, adapter, routerProcess.router()::layout, fast, routerProcess);
    resolver.start();
    return resolver;
  }

  @Override
  public Set<Integer> groupsWithUnfinishedTransactions() {
    return node.groupsWithUnfinishedTransactions();
  }

  @Override
  public CompletableFuture<NodeStatus> statusOf(Set<Integer> ids) {
    return node.statusOf(ids).thenApply(AggressiveResolver::withOldLocks);
  }

  private static NodeStatus withOldLocks(NodeStatus status) {
    NodeStatus.Builder aged = status.toBuilder();
    aged.getReplicasBuilderList()
        .forEach(replica -> replica.setOldestLockMillis(REPORTED_LOCK_AGE_MILLIS));
    return aged.build();
  }

  @Override
  public CompletableFuture<ByteString> command(
      int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
    Command.Builder step = Protobufs.parse(Command.parser(), command).toBuilder();
    // The ballot (priority in conflicts) 1 identifies a transaction that is too large for one log
    // entry. Limit its Resolve, the request that releases locks, to two records, so that the
    // release takes several requests.
    if (step.getResolve().getAttempt().getBallot() == 1) {
      step.getResolveBuilder().setMaxRecords(2);
    }
    return groups.command(group, step.build().toByteString(), timeoutNanos);
  }

  @Override
  public CompletableFuture<ByteString> query(
      int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
    Query.Builder list = Protobufs.parse(Query.parser(), query).toBuilder();
    list.getUnfinishedBuilder().setMinAgeMillis(lockTimeoutMillis);
    return groups.query(group, list.build().toByteString(), timeoutNanos);
  }
}
