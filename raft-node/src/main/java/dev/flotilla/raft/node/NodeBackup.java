package dev.flotilla.raft.node;

import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.Confirmation;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.LogEnd;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.proto.source.v1.Verdict;
import dev.flotilla.raft.BackupHandler;
import dev.flotilla.raft.BackupRefusedException;
import dev.flotilla.raft.BackupRefusedException.Reason;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import dev.flotilla.raft.replica.ReplicaCuts;
import dev.flotilla.raft.wire.MessageCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves backup requests by passing them to the node's event loop, or to the applier. To take a
 * cut, {@link #hold} delays new writes and returns the log ends, and {@link #release} confirms them
 * with a ReadIndex round and resumes writing.
 */
final class NodeBackup implements BackupHandler {
  private record Applied(long index, long stateHash) {}

  private final ReplicaContext context;
  private final EventQueue queue;

  /** The replicas by group id, confined to the node's event loop thread. */
  private final SortedMap<Integer, Replica> replicas;

  NodeBackup(ReplicaContext context, EventQueue queue, SortedMap<Integer, Replica> replicas) {
    this.context = context;
    this.queue = queue;
    this.replicas = replicas;
  }

  @Override
  public CompletableFuture<HoldReply> hold(HoldRequest request) {
    long millis = Math.min(Integer.toUnsignedLong(request.getLimitMillis()), MAX_HOLD_MILLIS);
    return onLoop(() -> {
      // The reply's "leads" are the log ends of the groups that this node leads.
      HoldReply.Builder reply = HoldReply.newBuilder();
      for (Replica replica : replicas.values()) {
        replica.cuts.hold(TimeUnit.MILLISECONDS.toNanos(millis)).ifPresent(reply::addLeads);
      }
      return reply.build();
    });
  }

  @Override
  public CompletableFuture<ReleaseReply> release(ReleaseRequest request) {
    return onLoop(() -> releaseAll(request.getConfirmList())).thenCompose(NodeBackup::combine);
  }

  private List<CompletableFuture<Confirmation>> releaseAll(List<LogEnd> ends) {
    List<CompletableFuture<Confirmation>> confirmations = new ArrayList<>();
    for (LogEnd end : ends) {
      Replica replica = replicas.get(end.getGroup());
      confirmations.add(
          replica == null
              ? ReplicaCuts.refusal(end, Verdict.VERDICT_NOT_LEADER)
              : replica.cuts.confirm(end));
    }
    replicas.values().forEach(replica -> replica.cuts.release());
    return confirmations;
  }

  private static CompletableFuture<ReleaseReply> combine(
      List<CompletableFuture<Confirmation>> all) {
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            ReleaseReply.newBuilder()
                .addAllConfirmations(all.stream().map(CompletableFuture::join).toList())
                .build());
  }

  @Override
  public CompletableFuture<LogPage> readLog(ReadLogRequest request) {
    if (request.getFromIndex() < 1
        || request.getMaxBytes() < 1
        || request.getMaxBytes() > MAX_PAGE_BYTES) {
      return CompletableFuture.failedFuture(
          new BackupRefusedException(
              Reason.INVALID,
              "expected an index from 1, and from 1 to " + MAX_PAGE_BYTES + " bytes"));
    }
    return inspect(
            request.getGroup(),
            machine -> new Applied(machine.applied().index(), machine.stateHash()))
        .thenCompose(applied -> onLoop(() -> readPage(request, applied)));
  }

  private LogPage readPage(ReadLogRequest request, Applied applied) {
    Replica replica = requireWorkingReplica(request.getGroup());
    long from = request.getFromIndex();
    long compactedIndex = replica.status().base().index();
    if (from <= compactedIndex) {
      throw refusal(
          Reason.COMPACTED,
          "has compacted the log of " + replica.name + " up to " + compactedIndex);
    }
    LogPage.Builder page =
        LogPage.newBuilder().setAppliedIndex(applied.index()).setFromLeader(replica.isLeader());
    long next = from;
    for (Entry entry : replica.readCommitted(from, applied.index(), request.getMaxBytes())) {
      page.addEntries(MessageCodec.encode(entry));
      next++;
    }
    if (next == applied.index() + 1) {
      page.setStateHash(applied.stateHash());
    }
    return page.build();
  }

  @Override
  public CompletableFuture<OpenedCheckpoint> checkpoint(
      OpenCheckpointRequest request, String directory) {
    CompletableFuture<CompletableFuture<OpenedCheckpoint>> started =
        inspect(
            request.getGroup(),
            machine -> {
              if (machine.applied().index() < request.getMinIndex()) {
                throw refusal(
                    Reason.UNAVAILABLE, "has not applied " + request.getMinIndex() + " yet");
              }
              StateMachine.PendingCheckpoint pending = machine.startCheckpoint(directory);
              OpenedCheckpoint opened =
                  OpenedCheckpoint.newBuilder()
                      .setNode(context.options.node())
                      .setGroup(request.getGroup())
                      .setIndex(pending.position().index())
                      .setTerm(pending.position().term())
                      .setStateHash(machine.stateHash())
                      .setClockMillis(machine.clockMillis())
                      .build();
              CompletableFuture<OpenedCheckpoint> turn = new CompletableFuture<>();
              CompletableFuture<OpenedCheckpoint> finished =
                  turn.whenComplete((_, _) -> pending.finish().run());
              context.snapshots.submit(() -> turn.complete(opened));
              return finished;
            });
    return started.thenCompose(finished -> finished);
  }

  @Override
  public void keepLog(String agent, Map<Integer, Long> archived, long durationMillis) {
    long untilNanos = context.clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMillis);
    context.backupRetention.renew(agent, archived, untilNanos);
  }

  @Override
  public void showProgress(ArchiveProgress progress, int clockGroup) {
    showTargets(Map.of("", TargetRecord.newBuilder().setProgress(progress).build()), clockGroup);
  }

  @Override
  public void showTargets(Map<String, TargetRecord> targets, int clockGroup) {
    context.backupRetention.setTargets(targets, clockGroup);
  }

  @Override
  public CompletableFuture<Optional<GroupTime>> timeOf(int group) {
    return onLoop(() ->
        Optional.ofNullable(replicas.get(group))
            .map(replica ->
                new GroupTime(
                    replica.cuts.groupMillis(),
                    replica.isLeader(),
                    replica.cuts.timeAheadMillis())));
  }

  /**
   * Runs a read-only function on a group's state machine. The request goes through the event loop,
   * which knows whether the group is open.
   */
  private <T> CompletableFuture<T> inspect(int group, Function<StateMachine, T> action) {
    CompletableFuture<T> future = new CompletableFuture<>();
    return onLoop(
            () -> {
              context.applier.submit(
                  new ApplierWork.Inspect<>(requireWorkingReplica(group).group, action, future));
              return true;
            })
        .thenCompose(_ -> future);
  }

  private Replica requireWorkingReplica(int group) {
    Replica replica = replicas.get(group);
    if (replica == null || replica.failure() != null) {
      throw refusal(Reason.UNAVAILABLE, "has no working replica of group " + group);
    }
    return replica;
  }

  private <T> CompletableFuture<T> onLoop(Supplier<T> action) {
    CompletableFuture<T> future = new CompletableFuture<>();
    Runnable run =
        () -> {
          try {
            future.complete(action.get());
          } catch (BackupRefusedException e) {
            future.completeExceptionally(e);
          }
        };
    Runnable refuse =
        () ->
            future.completeExceptionally(
                refusal(Reason.UNAVAILABLE, "has stopped or is overloaded"));
    if (!queue.offerAdmin(new LoopEvent.BackupRequested(run, refuse))) {
      refuse.run();
    }
    return future;
  }

  private BackupRefusedException refusal(Reason reason, String problem) {
    return new BackupRefusedException(reason, context.options.name() + " " + problem);
  }
}
