package dev.flotilla.server.backup;

import static dev.flotilla.server.backup.GrpcResponses.respond;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.Report;
import dev.flotilla.proto.kv.v1.SlotReport;
import dev.flotilla.proto.recovery.v1.CopyBytes;
import dev.flotilla.proto.recovery.v1.CopyReplicaRequest;
import dev.flotilla.proto.recovery.v1.DropCopyReply;
import dev.flotilla.proto.recovery.v1.DropCopyRequest;
import dev.flotilla.proto.recovery.v1.InspectRequest;
import dev.flotilla.proto.recovery.v1.Inspection;
import dev.flotilla.proto.recovery.v1.ReadCopyRequest;
import dev.flotilla.proto.recovery.v1.ReadSlotsRequest;
import dev.flotilla.proto.recovery.v1.RecoveryGrpc;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.assembly.RaftNode;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.replica.ReplicaCopies;
import dev.flotilla.raft.transport.NodeServer;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC service behind {@code flotilla recover}, which rebuilds groups that have lost their
 * majority. It lets that command inspect a node, take and read temporary copies of its replicas,
 * and stop replicas. Stopping a replica leaves a permanent (<i>kept</i>) copy.
 */
public final class RecoveryService extends RecoveryGrpc.RecoveryImplBase implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryService.class);
  private static final int MAX_CALLS = 8;

  /**
   * The idle time after which temporary copies are deleted. A copy retains files that the replica
   * has since replaced, so an abandoned one would take up more and more disk space.
   */
  private static final long IDLE_MINUTES = 30;

  private static final long RETRY_SECONDS = 30;

  private final RaftNode node;
  private final ReplicaCopies copies;
  private final Supplier<Optional<ClusterState>> state;
  private final Semaphore callPermits = new Semaphore(MAX_CALLS);

  /**
   * The executor for file I/O, whose thread starts with the first call. The thread is never
   * interrupted, because an interrupt closes a file channel (H38 in docs/internals/hazards.md).
   */
  private final ScheduledThreadPoolExecutor fileExecutor =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("recovery").factory());

  private final PeriodicTask expiry = Tasks.PROCESS.named("expire-copies");

  private volatile long lastUsedNanos;

  /** Creates the service, and deletes any temporary copies left from before the node's restart. */
  public RecoveryService(RaftNode node, Disk disk, Supplier<Optional<ClusterState>> state)
      throws IOException {
    this.node = node;
    this.copies = new ReplicaCopies(disk);
    this.state = state;
    fileExecutor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    copies.dropAll();
  }

  @Override
  public void inspect(InspectRequest request, StreamObserver<Inspection> reply) {
    runOnFileThread(
        reply,
        () -> {
          Inspection.Builder inspection = Inspection.newBuilder().addAllKept(copies.listKept());
          state.get().ifPresent(known -> inspection.setLayout(known.rawEntries().toProto()));
          return inspection.build();
        });
  }

  @Override
  public void readSlots(ReadSlotsRequest request, StreamObserver<SlotReport> reply) {
    // The report lists the group's slots and the progress of its last moves. It is internal.
    Request.Builder query =
        Request.newBuilder()
            .setGroup(request.getGroup())
            .setQuery(MoveQuery.newBuilder().setReport(Report.newBuilder()).build().toByteString());
    CompletableFuture<Reply> response = new CompletableFuture<>();
    ClientChannel channel =
        new ClientChannel() {
          @Override
          public void reply(Reply answer) {
            response.complete(answer);
          }

          @Override
          public void flush() {}
        };
    runLimited(
        reply,
        () -> {
          node.handler().submitOwn(channel, RequestBatch.newBuilder().addRequests(query).build());
          return response.thenApplyAsync(RecoveryService::parseSlotReport, fileExecutor);
        });
  }

  private static SlotReport parseSlotReport(Reply reply) {
    if (reply.getOutcome() != Outcome.OUTCOME_APPLIED) {
      throw new IllegalStateException(reply.getMessage());
    }
    try {
      MoveResult result = MoveResult.parseFrom(reply.getResult());
      if (result.hasReport()) {
        return result.getReport();
      }
    } catch (InvalidProtocolBufferException e) {
      LOG.debug("the answer of a group of another kind", e);
    }
    throw new IllegalArgumentException("the group has no slots");
  }

  /** Takes a temporary copy of a replica. A "state only" copy omits the log. */
  @Override
  public void copyReplica(CopyReplicaRequest request, StreamObserver<ReplicaCopy> reply) {
    String caller = NodeServer.caller();
    runLimited(
        reply,
        () ->
            node.copyReplica(request.getGroup(), request.getStateOnly())
                .thenApplyAsync(
                    copy -> {
                      node.handler()
                          .audit(caller, "copy its replica of group " + copy.getGroup(), "done");
                      lastUsedNanos = System.nanoTime();
                      scheduleExpiry();
                      return copy;
                    },
                    fileExecutor));
  }

  /** Schedules the expiry check, unless one is already scheduled. */
  private void scheduleExpiry() {
    if (fileExecutor.getQueue().stream().noneMatch(RecoveryService::isDelayed)) {
      var _ = fileExecutor.schedule(this::expire, IDLE_MINUTES, TimeUnit.MINUTES);
    }
  }

  private static boolean isDelayed(Runnable task) {
    return task instanceof Delayed delayed && delayed.getDelay(TimeUnit.SECONDS) > 0;
  }

  private void expire() {
    boolean idle =
        callPermits.availablePermits() == MAX_CALLS
            && System.nanoTime() - lastUsedNanos >= TimeUnit.MINUTES.toNanos(IDLE_MINUTES);
    if (!idle) {
      scheduleExpiry();
    } else if (!expiry.run(copies::dropAll)) {
      var _ = fileExecutor.schedule(this::expire, RETRY_SECONDS, TimeUnit.SECONDS);
    }
  }

  @Override
  public void readCopy(ReadCopyRequest request, StreamObserver<CopyBytes> reply) {
    lastUsedNanos = System.nanoTime();
    runOnFileThread(
        reply,
        () ->
            CopyBytes.newBuilder()
                .setData(copies.read(request.getFolder(), request.getFile(), request.getOffset()))
                .build());
  }

  @Override
  public void dropCopy(DropCopyRequest request, StreamObserver<DropCopyReply> reply) {
    runOnFileThread(
        reply,
        () -> {
          copies.drop(request.getFolder());
          return DropCopyReply.getDefaultInstance();
        });
  }

  @Override
  public void stopReplica(ReplicaCopy request, StreamObserver<ReplicaCopy> reply) {
    String caller = NodeServer.caller();
    String command = "stop its replica of group " + request.getGroup() + " for a recovery";
    runLimited(
        reply,
        () ->
            node.stopReplica(request)
                .whenCompleteAsync(
                    (kept, _) ->
                        node.handler()
                            .audit(
                                caller,
                                command,
                                kept == null ? "refused" : "kept in " + kept.getFolder()),
                    fileExecutor));
  }

  private <T> void runOnFileThread(StreamObserver<T> reply, Callable<T> work) {
    runLimited(
        reply,
        () -> {
          CompletableFuture<T> result = new CompletableFuture<>();
          fileExecutor.execute(() -> {
            try {
              result.complete(work.call());
            } catch (Exception e) {
              result.completeExceptionally(e);
            }
          });
          return result;
        });
  }

  private <T> void runLimited(StreamObserver<T> reply, Callable<CompletableFuture<T>> work) {
    if (!callPermits.tryAcquire()) {
      reply.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("the node has too many calls of a recovery")
              .asRuntimeException());
      return;
    }
    respond(reply, () -> GrpcResponses.start(work).whenComplete((_, _) -> callPermits.release()));
  }

  @Override
  public void close() {
    fileExecutor.shutdown();
  }
}
