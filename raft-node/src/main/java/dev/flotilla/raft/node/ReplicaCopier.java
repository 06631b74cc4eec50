package dev.flotilla.raft.node;

import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.apply.Applier;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.WriteAheadLog;
import dev.flotilla.raft.replica.Replica;
import dev.flotilla.raft.replica.ReplicaContext;
import dev.flotilla.raft.replica.ReplicaCopies;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Copies a replica's state and log to local files ({@link ReplicaCopies}) for the recovery of a
 * group that has lost its majority, and optionally deletes the replica afterwards. The steps
 * alternate between the node's event loop, which reads a bounded number of entries at a time, and
 * background threads, so that slow work does not delay heartbeats (hazard H26 in
 * docs/internals/hazards.md). An incarnation is a replica's random id, which changes when the
 * replica loses its data.
 */
final class ReplicaCopier {
  private interface Step {
    void run() throws IOException;
  }

  private final ReplicaContext context;
  private final EventQueue queue;
  private final ReplicaSet hosted;
  private final Replica replica;
  private final GroupLog log;
  private final ReplicaCopies copies;
  private final LoopEvent.CopyRequested request;
  private final ReplicaCopy.Builder copy = ReplicaCopy.newBuilder();

  /** The position of the log's last entry when copying started. */
  private final LogPosition end;

  private ReplicaCopier(
      ReplicaContext context,
      EventQueue queue,
      ReplicaSet hosted,
      Replica replica,
      GroupLog log,
      LoopEvent.CopyRequested request) {
    this.context = context;
    this.queue = queue;
    this.hosted = hosted;
    this.replica = replica;
    this.log = log;
    this.copies = new ReplicaCopies(context.env.disk());
    this.request = request;
    this.end = endOf(log);
  }

  static void start(
      ReplicaContext context,
      EventQueue queue,
      WriteAheadLog wal,
      ReplicaSet hosted,
      LoopEvent.CopyRequested request) {
    Replica replica = hosted.open.get(request.group());
    if (replica == null) {
      request.done().completeExceptionally(refusal("the node has no open replica of the group"));
    } else {
      GroupLog log = wal.group(request.group()).orElseThrow();
      ReplicaCopier copier = new ReplicaCopier(context, queue, hosted, replica, log, request);
      copier.attempt(copier::begin);
    }
  }

  private static IllegalArgumentException refusal(String reason) {
    return new IllegalArgumentException(reason);
  }

  private static LogPosition endOf(GroupLog log) {
    long last = log.lastIndex();
    return position(
        last == log.base().index() ? log.base().term() : log.read(last, last, 1).getFirst().term(),
        last);
  }

  private static LogPosition position(long term, long index) {
    return LogPosition.newBuilder().setTerm(term).setIndex(index).build();
  }

  private void begin() {
    long incarnation = replica.folder.identity().incarnation();
    @Nullable ReplicaCopy read = request.stopIfEqualTo();
    if (read != null
        && (read.getIncarnation() != incarnation || !ReplicaCopies.endOf(read).equals(end))) {
      throw refusal("the replica has changed since it was copied");
    }
    copy.setGroup(replica.group)
        .setIncarnation(incarnation)
        .setTerm(log.hardState().term())
        .setCommitIndex(replica.status().commitIndex());
    long number = context.nowNanos;
    offLoop(() -> copy.setFolder(copies.begin(replica.group, number)), this::checkpoint);
  }

  private void checkpoint() {
    CompletableFuture<Boolean> taken = new CompletableFuture<>();
    context.applier.submit(new ApplierWork.Visit<>(replica.group, this::checkpoint, taken));
    var _ =
        taken.whenComplete((_, failure) -> {
          if (failure == null) {
            onLoop(() -> copyFrom(copy.getState().getIndex() + 1));
          } else {
            fail(failure);
          }
        });
  }

  private boolean checkpoint(StateMachine machine) {
    AppliedPosition at = machine.checkpoint(ReplicaCopies.stateOf(copy.getFolder()));
    copy.setState(position(at.term(), at.index())).setStateHash(machine.stateHash());
    return true;
  }

  private void copyFrom(long index) {
    // Copy up to the last entry, not the commit index, because the lost leader may have
    // acknowledged all of the entries to clients.
    long last = end.getIndex();
    if (request.stateOnly() || index > last) {
      offLoop(this::finish, this::finished);
      return;
    }
    if (index <= log.base().index()) {
      throw refusal("the replica is installing a snapshot");
    }
    List<Entry> entries = log.read(index, last, Applier.PAGE_BYTES);
    for (Entry entry : entries) {
      int terms = copy.getTermEndsCount();
      if (terms > 0 && copy.getTermEnds(terms - 1).getTerm() == entry.term()) {
        copy.removeTermEnds(terms - 1);
      }
      copy.addTermEnds(position(entry.term(), entry.index()));
    }
    offLoop(() -> copies.append(copy.getFolder(), entries), () -> copyFrom(index + entries.size()));
  }

  private void finish() throws IOException {
    ReplicaCopy whole = copies.finish(copy);
    if (request.stopIfEqualTo() != null) {
      copy.setFolder(copies.keep(whole, end.getTerm(), end.getIndex()).getFolder());
    }
  }

  private void finished() {
    if (request.stopIfEqualTo() == null) {
      request.done().complete(copy.build());
      return;
    }
    CompletableFuture<Boolean> deleted = new CompletableFuture<>();
    hosted.delete(replica.group, copy.getIncarnation(), deleted);
    var _ =
        deleted.whenComplete((done, failure) -> {
          if (failure == null && done) {
            request.done().complete(copy.build());
          } else {
            fail(failure == null ? refusal("the replica is being deleted") : failure);
          }
        });
  }

  private void offLoop(Step slow, Step next) {
    context.snapshots.add(() ->
        attempt(() -> {
          slow.run();
          onLoop(next);
        }));
  }

  private void onLoop(Step step) {
    queue.add(
        new LoopEvent.StepDone(() ->
            attempt(() -> {
              if (hosted.open.get(replica.group) != replica
                  || !(request.stateOnly() || endOf(log).equals(end))) {
                throw refusal("the replica has changed while it was copied");
              }
              step.run();
            })));
  }

  private void attempt(Step step) {
    try {
      step.run();
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      fail(e);
    }
  }

  /**
   * Deletes the partial copy and fails the request. Nothing else is affected, so the node keeps
   * running.
   */
  private void fail(Throwable cause) {
    String folder = copy.getFolder();
    context.snapshots.add(() -> {
      try {
        copies.drop(folder);
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
      request.done().completeExceptionally(cause);
    });
  }
}
