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
 * background threads, so that slow work does not delay heartbeats (hazard H26).
 */
final class ReplicaCopier {
  private interface Step {
    void run() throws IOException;
  }

  private final ReplicaContext context;
  private final EventQueue queue;
  private final ReplicaSet replicaSet;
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
      ReplicaSet replicaSet,
      Replica replica,
      GroupLog log,
      LoopEvent.CopyRequested request) {
    this.context = context;
    this.queue = queue;
    this.replicaSet = replicaSet;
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
      ReplicaSet replicaSet,
      LoopEvent.CopyRequested request) {
    Replica replica = replicaSet.open.get(request.group());
    if (replica == null) {
      request.done().completeExceptionally(refusal("the node has no open replica of the group"));
    } else {
      GroupLog log = wal.group(request.group()).orElseThrow();
      ReplicaCopier copier = new ReplicaCopier(context, queue, replicaSet, replica, log, request);
      copier.runOrFail(copier::begin);
    }
  }

  private static IllegalArgumentException refusal(String reason) {
    return new IllegalArgumentException(reason);
  }

  /** Returns the position of the last entry. An empty log ends at its base. */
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
    long incarnation = replica.directory.identity().incarnation();
    @Nullable ReplicaCopy earlierCopy = request.stopIfEqualTo();
    if (earlierCopy != null
        && (earlierCopy.getIncarnation() != incarnation
            || !ReplicaCopies.endOf(earlierCopy).equals(end))) {
      throw refusal("the replica has changed since it was copied");
    }
    copy.setGroup(replica.group)
        .setIncarnation(incarnation)
        .setTerm(log.hardState().term())
        .setCommitIndex(replica.status().commitIndex());
    long copyId = context.nowNanos;
    runInBackground(() -> copy.setFolder(copies.begin(replica.group, copyId)), this::checkpoint);
  }

  private void checkpoint() {
    CompletableFuture<Boolean> taken = new CompletableFuture<>();
    context.applier.submit(new ApplierWork.Inspect<>(replica.group, this::checkpoint, taken));
    var _ =
        taken.whenComplete((_, failure) -> {
          if (failure == null) {
            runOnLoop(() -> copyFrom(copy.getState().getIndex() + 1));
          } else {
            fail(failure);
          }
        });
  }

  private boolean checkpoint(StateMachine machine) {
    AppliedPosition at = machine.checkpoint(ReplicaCopies.stateDirectory(copy.getFolder()));
    copy.setState(position(at.term(), at.index())).setStateHash(machine.stateHash());
    return true;
  }

  private void copyFrom(long index) {
    // Copy up to the last entry, not the commit index, because the lost leader may have
    // acknowledged all of the entries to clients.
    long last = end.getIndex();
    if (request.stateOnly() || index > last) {
      runInBackground(this::finish, this::onCopyFinished);
      return;
    }
    if (index <= log.base().index()) {
      throw refusal("the replica is installing a snapshot");
    }
    List<Entry> entries = log.read(index, last, Applier.PAGE_BYTES);
    for (Entry entry : entries) {
      // The copy's "term ends" list the last entry of each term.
      int terms = copy.getTermEndsCount();
      if (terms > 0 && copy.getTermEnds(terms - 1).getTerm() == entry.term()) {
        copy.removeTermEnds(terms - 1);
      }
      copy.addTermEnds(position(entry.term(), entry.index()));
    }
    runInBackground(
        () -> copies.append(copy.getFolder(), entries), () -> copyFrom(index + entries.size()));
  }

  private void finish() throws IOException {
    ReplicaCopy completed = copies.finish(copy);
    if (request.stopIfEqualTo() != null) {
      copy.setFolder(copies.keep(completed, end.getTerm(), end.getIndex()).getFolder());
    }
  }

  private void onCopyFinished() {
    if (request.stopIfEqualTo() == null) {
      request.done().complete(copy.build());
      return;
    }
    CompletableFuture<Boolean> deleted = new CompletableFuture<>();
    replicaSet.delete(replica.group, copy.getIncarnation(), deleted);
    var _ =
        deleted.whenComplete((done, failure) -> {
          if (failure == null && done) {
            request.done().complete(copy.build());
          } else {
            fail(failure == null ? refusal("the replica is being deleted") : failure);
          }
        });
  }

  /** Runs a step on the node's snapshot worker, and then the next step on the event loop. */
  private void runInBackground(Step backgroundStep, Step next) {
    context.snapshots.submit(() ->
        runOrFail(() -> {
          backgroundStep.run();
          runOnLoop(next);
        }));
  }

  private void runOnLoop(Step step) {
    queue.add(
        new LoopEvent.StepDone(() ->
            runOrFail(() -> {
              if (replicaSet.open.get(replica.group) != replica
                  || !(request.stateOnly() || endOf(log).equals(end))) {
                throw refusal("the replica has changed while it was copied");
              }
              step.run();
            })));
  }

  private void runOrFail(Step step) {
    try {
      step.run();
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      fail(e);
    }
  }

  /** Deletes the partial copy and fails the request. The node keeps running. */
  private void fail(Throwable cause) {
    String directory = copy.getFolder();
    context.snapshots.submit(() -> {
      try {
        copies.drop(directory);
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
      request.done().completeExceptionally(cause);
    });
  }
}
