package dev.flotilla.server.backup;

import static dev.flotilla.server.backup.GrpcResponses.respond;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.BackupAction;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.source.v1.BackupSourceGrpc;
import dev.flotilla.proto.source.v1.CheckpointId;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.FileBytes;
import dev.flotilla.proto.source.v1.FileDigest;
import dev.flotilla.proto.source.v1.FileRange;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import dev.flotilla.proto.source.v1.ReadRecordRequest;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.TakeCutRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.backup.PinnedCheckpoints;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.transport.NodeServer;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The gRPC service that a node offers to backup agents. It provides checkpoints, Raft log entries
 * and consistent cuts, and reads and updates the backup record. Only the metadata group's leader
 * serves cuts and the record, through {@link MetaBackups}.
 */
final class BackupSourceService extends BackupSourceGrpc.BackupSourceImplBase {
  /** Limits the concurrent calls, each of which may keep a page of log entries in memory. */
  private static final int MAX_CALLS = 16;

  /**
   * A byte counts twice, because the agent, which also hashes it, often runs on a node's machine.
   */
  private static final long COST_PER_BYTE = 2;

  private static final int MAX_AUDITED_OPERATIONS = 256;

  private final NodeHandler node;

  /**
   * The checkpoints that backups are reading. An unused one is deleted after a minute, unless it is
   * kept alive.
   */
  private final PinnedCheckpoints checkpoints;

  private final Executor fileExecutor;
  private final Clock clock;
  private final NodeBudget budget;
  private final Supplier<Optional<ClusterState>> state;
  private final Supplier<Optional<MetaBackups>> metaBackups;
  private final Semaphore callPermits = new Semaphore(MAX_CALLS);

  /** The audited pairs of connection and recurring operation. Guarded by its own monitor. */
  private final SequencedSet<String> audited = new LinkedHashSet<>();

  BackupSourceService(
      NodeHandler node,
      PinnedCheckpoints checkpoints,
      Executor fileExecutor,
      Clock clock,
      NodeBudget budget,
      Supplier<Optional<ClusterState>> state,
      Supplier<Optional<MetaBackups>> metaBackups) {
    this.node = node;
    this.checkpoints = checkpoints;
    this.fileExecutor = fileExecutor;
    this.clock = clock;
    this.budget = budget;
    this.state = state;
    this.metaBackups = metaBackups;
  }

  @Override
  public void takeCut(TakeCutRequest request, StreamObserver<Cut> reply) {
    auditOnce("take cuts for a backup");
    respond(reply, () -> requireMetaBackups().takeCut(requireState()));
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<LogPage> reply) {
    auditOnce("read the log for a backup");
    runLimited(
        reply,
        () -> {
          var _ = requireState();
          // Switch threads, so that the node's Raft loop does not spend time encoding the page.
          return node.backup()
              .readLog(request)
              .thenApplyAsync(page -> page, Thread::startVirtualThread);
        });
  }

  /**
   * Opens a checkpoint. Unlike the calls that use {@link #requireState}, this one works at any
   * feature level, because it stores nothing that an earlier release would have to read.
   */
  @Override
  public void openCheckpoint(
      OpenCheckpointRequest request, StreamObserver<OpenedCheckpoint> reply) {
    String caller = NodeServer.caller();
    runLimited(
        reply,
        () ->
            startOnFileThread(() -> checkpoints.open(request))
                .thenApply(opened -> {
                  node.audit(
                      caller,
                      "take a checkpoint of group " + opened.getGroup(),
                      "taken at index " + opened.getIndex(),
                      NodeEvent.newBuilder()
                          .setBackupAction(BackupAction.BACKUP_ACTION_CHECKPOINT)
                          .setSubject("group " + opened.getGroup()));
                  return opened;
                }));
  }

  @Override
  public void digestCheckpoint(FileRange range, StreamObserver<FileDigest> reply) {
    runLimited(
        reply,
        () ->
            readThrottled(
                0, () -> FileDigest.newBuilder().setSha256(checkpoints.sha256(range)).build()));
  }

  @Override
  public void readCheckpoint(FileRange range, StreamObserver<FileBytes> reply) {
    runLimited(
        reply,
        () ->
            readThrottled(
                COST_PER_BYTE * range.getLength(),
                () -> FileBytes.newBuilder().setData(checkpoints.read(range)).build()));
  }

  @Override
  public void keepCheckpoint(CheckpointId id, StreamObserver<CheckpointId> reply) {
    respond(
        reply,
        () -> {
          checkpoints.keepAlive(id.getId());
          return CompletableFuture.completedFuture(id);
        });
  }

  @Override
  public void closeCheckpoint(CheckpointId id, StreamObserver<CheckpointId> reply) {
    runLimited(
        reply,
        () ->
            supplyOnFileThread(() -> {
              checkpoints.close(id.getId());
              return id;
            }));
  }

  @Override
  public void readRecord(ReadRecordRequest request, StreamObserver<RecordReply> reply) {
    respond(reply, () -> requireMetaBackups().read());
  }

  @Override
  public void updateRecord(UpdateRecordRequest request, StreamObserver<RecordReply> reply) {
    String caller = NodeServer.caller();
    respond(
        reply,
        () ->
            requireMetaBackups()
                .update(request)
                .whenComplete((_, failure) -> {
                  Status status = failure == null ? Status.OK : GrpcResponses.statusOf(failure);
                  boolean renewed =
                      status.isOk() && request.getStep() == UpdateRecordRequest.Step.STEP_RENEW;
                  if (!renewed && isDefinitive(status)) {
                    node.audit(
                        caller,
                        describeLeaseStep(request),
                        status.isOk() ? "done" : String.valueOf(status.getDescription()),
                        NodeEvent.newBuilder()
                            .setBackupAction(leaseAction(request))
                            .setSubject(request.getTarget()));
                  }
                }));
  }

  /** Returns whether the status is the decision on a valid request, not a transient failure. */
  private static boolean isDefinitive(Status status) {
    return status.getCode() != Status.Code.UNAVAILABLE
        && status.getCode() != Status.Code.INVALID_ARGUMENT;
  }

  private static BackupAction leaseAction(UpdateRecordRequest request) {
    return switch (request.getStep()) {
      case STEP_ACQUIRE -> BackupAction.BACKUP_ACTION_TAKE_LEASE;
      case STEP_RELEASE -> BackupAction.BACKUP_ACTION_RELEASE_LEASE;
      default -> BackupAction.BACKUP_ACTION_NONE;
    };
  }

  /** Describes an update for the audit log. Retiring removes an unused target from the record. */
  private static String describeLeaseStep(UpdateRecordRequest request) {
    if (request.getStep() == UpdateRecordRequest.Step.STEP_RETIRE) {
      return "retire the backup target " + request.getTarget();
    }
    String verb =
        switch (request.getStep()) {
          case STEP_ACQUIRE -> "take";
          case STEP_RELEASE -> "release";
          default -> "renew";
        };
    return verb + " the lease for backups to " + request.getTarget();
  }

  private ClusterState requireState() {
    return state
        .get()
        .filter(known -> known.featureLevel() >= Levels.MINIMUM)
        .orElseThrow(() -> unavailable("the cluster is not initialised yet"));
  }

  private MetaBackups requireMetaBackups() {
    var _ = requireState();
    return metaBackups.get().orElseThrow(() -> unavailable("the node is starting"));
  }

  private static RuntimeException unavailable(String reason) {
    return Status.UNAVAILABLE.withDescription(reason).asRuntimeException();
  }

  /** Reads, and delays the response for as long as the node's budget says. No thread waits. */
  private <T> CompletableFuture<T> readThrottled(long sentBytes, Callable<T> work) {
    return startOnFileThread(() -> {
      long startNanos = clock.nanoTime();
      T result = work.call();
      long delayNanos =
          budget.spend(clock.nanoTime() - startNanos, sentBytes, /* receiversShare= */ 1);
      return delayNanos == 0
          ? CompletableFuture.completedFuture(result)
          : CompletableFuture.supplyAsync(
              () -> result,
              CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, fileExecutor));
    });
  }

  private <T> CompletableFuture<T> supplyOnFileThread(Callable<T> work) {
    return startOnFileThread(() -> CompletableFuture.completedFuture(work.call()));
  }

  private <T> CompletableFuture<T> startOnFileThread(Callable<CompletableFuture<T>> work) {
    return CompletableFuture.completedFuture(work)
        .thenComposeAsync(GrpcResponses::start, fileExecutor);
  }

  /**
   * Runs a call within the concurrency limit. The call counts until its work is done and its
   * response is sent or dropped.
   */
  private <T> void runLimited(StreamObserver<T> reply, Callable<CompletableFuture<T>> work) {
    if (!callPermits.tryAcquire()) {
      reply.onError(unavailable("the node serves " + MAX_CALLS + " calls of backups already"));
      return;
    }
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    CompletableFuture<T> result = GrpcResponses.start(work);
    respond(reply, result, () -> ended.complete(true));
    var _ = CompletableFuture.allOf(result, ended).whenComplete((_, _) -> callPermits.release());
  }

  /**
   * Writes an audit entry only for the first occurrence on each connection, because an agent
   * repeats the operation every few seconds.
   */
  private void auditOnce(String command) {
    String caller = NodeServer.caller();
    synchronized (audited) {
      if (!audited.add(caller + " " + command)) {
        return;
      }
      if (audited.size() > MAX_AUDITED_OPERATIONS) {
        audited.removeFirst();
      }
    }
    node.audit(caller, command, "began");
  }
}
