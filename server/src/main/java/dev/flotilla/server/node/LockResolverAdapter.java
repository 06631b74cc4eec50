package dev.flotilla.server.node;

import dev.flotilla.control.resolver.LockResolver;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.raft.NodeHandler;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Adapts a node to its {@link LockResolver}, and exports the resolver's metrics. Thread-safe. */
final class LockResolverAdapter implements LockResolver.Node {
  private static final long STATUS_TIMEOUT_SECONDS = 5;

  private final NodeHandler node;
  private final StateMachines machines;
  private final LongAdder abortedTransactions = new LongAdder();

  LockResolverAdapter(NodeHandler node, StateMachines machines) {
    this.node = node;
    this.machines = machines;
  }

  @Override
  public Set<Integer> groupsWithUnfinishedTransactions() {
    return machines.groupsWithUnfinishedTransactions();
  }

  @Override
  public CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
    return node.statusOf(groups).orTimeout(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void onAborted() {
    abortedTransactions.increment();
  }

  void addTo(MetricsPage page) {
    page.counter(
        "txn_resolver_aborts",
        "Transaction attempts that the node aborted because they held locks for two seconds without committing; counted once per locked group.",
        abortedTransactions);
  }
}
