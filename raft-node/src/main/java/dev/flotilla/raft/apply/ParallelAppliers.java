package dev.flotilla.raft.apply;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.env.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Applies the entries of different groups in parallel. Each group has a separate {@link Applier},
 * which an {@link ApplyScheduler} runs on any of its workers. A group that waits for the disk thus
 * occupies one worker, and no other group is queued behind it.
 */
final class ParallelAppliers implements ApplyExecutor {
  private final Clock clock;
  private final ApplyEvent.Listener listener;
  private final NodeMetrics metrics;
  private final NodeBudget budget;
  private final ApplyScheduler scheduler;

  /** The appliers by group. The event loop adds one, and the worker that closes it removes it. */
  private final Map<Integer, Applier> appliers = new ConcurrentHashMap<>();

  ParallelAppliers(
      int workers,
      Clock clock,
      ApplyEvent.Listener listener,
      NodeMetrics metrics,
      NodeBudget budget) {
    this.clock = clock;
    this.listener = listener;
    this.metrics = metrics;
    this.budget = budget;
    this.scheduler = new ApplyScheduler(workers, clock, metrics.applierBusyNanos);
  }

  @Override
  public List<? extends Worker> workers() {
    return scheduler.workers();
  }

  @Override
  public void submit(ApplierWork work) {
    switch (work) {
      case ApplierWork.Open open -> open(open);
      case ApplierWork.Close close -> close(close);
      case ApplierWork.GroupWork groupWork -> applier(groupWork.group()).submit(work);
      case ApplierWork.Status status -> status(status.status(), status.future());
      case ApplierWork.Drain drain -> drain(drain.then());
    }
  }

  private Applier applier(int group) {
    Applier applier = appliers.get(group);
    if (applier == null) {
      throw new IllegalStateException("no state machine for group " + group);
    }
    return applier;
  }

  private void open(ApplierWork.Open open) {
    Applier applier = new Applier(clock, listener, metrics, budget, new TreeMap<>());
    applier.onWork(scheduler.register(applier::processQueue, applier.replies()));
    if (appliers.putIfAbsent(open.handle().group, applier) != null) {
      throw new IllegalStateException("group " + open.handle().group + " is open already");
    }
    applier.submit(open);
  }

  private void close(ApplierWork.Close close) {
    Runnable closed =
        () -> {
          appliers.remove(close.group());
          close.then().run();
        };
    applier(close.group()).submit(new ApplierWork.Close(close.group(), closed));
  }

  /** Collects the replicas' status, with a builder per applier, as builders are not thread-safe. */
  private void status(NodeStatus.Builder status, CompletableFuture<NodeStatus> answer) {
    List<CompletableFuture<NodeStatus>> parts = new ArrayList<>();
    for (ReplicaStatus replica : status.getReplicasList()) {
      CompletableFuture<NodeStatus> part = new CompletableFuture<>();
      parts.add(part);
      applier(replica.getGroup())
          .submit(new ApplierWork.Status(NodeStatus.newBuilder().addReplicas(replica), part));
    }
    var _ =
        CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
            .whenComplete((_, failure) -> {
              if (failure != null) {
                answer.completeExceptionally(failure);
                return;
              }
              status.clearReplicas();
              parts.forEach(part -> status.addReplicas(part.join().getReplicas(0)));
              answer.complete(status.build());
            });
  }

  /** Flushes every state machine before the node stops, and then runs the callback. */
  private void drain(Runnable then) {
    List<Applier> all = List.copyOf(appliers.values());
    // This call counts as one more, so that a node without groups also completes.
    AtomicInteger remaining = new AtomicInteger(all.size() + 1);
    Runnable flushed =
        () -> {
          if (remaining.decrementAndGet() == 0) {
            then.run();
          }
        };
    all.forEach(applier -> applier.submit(new ApplierWork.Drain(flushed)));
    flushed.run();
  }

  @Override
  public void close() {
    scheduler.flushReplies();
    appliers.values().forEach(Applier::close);
  }
}
