package dev.flotilla.raft.transport;

import dev.flotilla.common.audit.DeletionLogLimiter;
import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.BootstrapReply;
import dev.flotilla.proto.admin.v1.BootstrapRequest;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.MemoryAccount;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.RaiseFormatReply;
import dev.flotilla.proto.admin.v1.RaiseFormatRequest;
import dev.flotilla.proto.admin.v1.RecordAccessRecoveryReply;
import dev.flotilla.proto.admin.v1.RecordAccessRecoveryRequest;
import dev.flotilla.proto.admin.v1.RecordDeletionReply;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.raft.AdminAudit;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.env.NodeLevel;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's gRPC admin service, which operators' tools and balancers use for status, leadership
 * transfers, membership changes, bootstrap and upgrades.
 */
final class AdminService extends AdminGrpc.AdminImplBase {
  private static final int MAX_DELETION_BYTES = 4 << 10;

  private final String cluster;
  private final DeletionLogLimiter clientDeletions;
  private final NodeHandler node;
  private final NodeLevel versionState;
  private final Supplier<List<MemoryAccount>> memory;
  private final SecretCheck secrets;
  private final HealthSource health;

  /** The balancers that request the status. A supervisor reports its failing tasks that way too. */
  private final RecentBalancers balancers = new RecentBalancers(System::nanoTime);

  AdminService(
      String cluster,
      NodeHandler node,
      NodeLevel versionState,
      Supplier<List<MemoryAccount>> memory,
      SecretCheck secrets,
      HealthSource health) {
    this.secrets = secrets;
    this.cluster = cluster;
    this.clientDeletions = new DeletionLogLimiter(System::nanoTime, node::recordDeletion);
    this.health = health;
    this.memory = memory;
    this.node = node;
    this.versionState = versionState;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<NodeStatus> reply) {
    boolean hasSecret = SecretCheck.callerHasSecret();
    if (hasSecret || secrets.mode() != SecretCheck.Mode.REQUIRED) {
      balancers.onStatusRequest(MethodAccess.caller(), request);
    }
    // Balancers request the status every few seconds, so this call serves as the timer for the
    // summary of deletions that exceeded the log's rate limit.
    clientDeletions.flushIfDue();
    CompletableFuture<NodeStatus> status =
        node.status(request.getStateHash()).thenApply(found -> addProcessInfo(found, hasSecret));
    respond(
        request.hasEventsAfter()
            ? status.thenApply(found ->
                found.toBuilder().addAllEvents(node.events(request.getEventsAfter())).build())
            : status,
        reply);
  }

  private NodeStatus addProcessInfo(NodeStatus status, boolean callerHasSecret) {
    NodeStatus.Builder completed = status.toBuilder();
    health.report().ifPresent(completed::setHealth);
    return completed
        .setSecretRequired(secrets.mode() == SecretCheck.Mode.REQUIRED)
        .setCallerHasSecret(callerHasSecret)
        .setNewestLevel(Levels.NEWEST)
        .setFormat(versionState.format())
        .setLevel(versionState.level())
        .setGeneration(versionState.generation())
        .setHeapBytes(Runtime.getRuntime().maxMemory())
        .addAllMemory(memory.get())
        .addAllBalancers(balancers.list())
        .addAllFailingTasks(Tasks.PROCESS.failing())
        .addAllFailingTasks(balancers.failingTasksOfSupervisor())
        .build();
  }

  /** Adds a mass deletion, such as FLUSHDB or a delete by prefix, to the node's audit log. */
  @Override
  public void recordDeletion(MassDeletion request, StreamObserver<RecordDeletionReply> reply) {
    if (request.getSerializedSize() > MAX_DELETION_BYTES) {
      reply.onError(
          Status.INVALID_ARGUMENT.withDescription("the record is too large").asRuntimeException());
      return;
    }
    if (!request.getCaller().isEmpty()
        && MethodAccess.mayConfigure(CallAttributes.current(), cluster)) {
      node.recordDeletion(request); // a trusted balancer has already rate-limited its reports
    } else {
      // A client may report only its own deletes by prefix.
      clientDeletions.add(
          MassDeletions.ofPrefix(KeyInterval.ofPrefix(request.getKey()))
              .setAtMillis(request.getAtMillis())
              .setCaller(MethodAccess.callerWithoutPort())
              .build());
    }
    respond(CompletableFuture.completedFuture(RecordDeletionReply.getDefaultInstance()), reply);
  }

  @Override
  public void recordAccessRecovery(
      RecordAccessRecoveryRequest request, StreamObserver<RecordAccessRecoveryReply> reply) {
    node.audit(
        MethodAccess.caller(), "record an access recovery, which gives root a new token", "done");
    respond(
        CompletableFuture.completedFuture(RecordAccessRecoveryReply.getDefaultInstance()), reply);
  }

  @Override
  public void raiseFormat(RaiseFormatRequest request, StreamObserver<RaiseFormatReply> reply) {
    int format = request.getFormat();
    if (format > Levels.NEWEST) {
      String known = "this version knows formats up to " + Levels.NEWEST;
      reply.onError(Status.INVALID_ARGUMENT.withDescription(known).asRuntimeException());
      return;
    }
    String caller = MethodAccess.caller();
    respond(
        // Raising the format blocks on the disk, so it must not run on the gRPC event loop.
        CompletableFuture.supplyAsync(() -> {
          try {
            versionState.raiseFormat(format);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          node.audit(caller, "raise its folder to format " + format, "done");
          return RaiseFormatReply.getDefaultInstance();
        }),
        reply);
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipReply> reply) {
    respond(AdminAudit.transfer(node, MethodAccess.caller(), request), reply);
  }

  @Override
  public void changeMembers(
      ChangeMembersRequest request, StreamObserver<ChangeMembersProgress> progress) {
    Optional<String> error = ChangeMembersCheck.validationError(request);
    if (error.isPresent()) {
      progress.onError(Status.INVALID_ARGUMENT.withDescription(error.get()).asRuntimeException());
      return;
    }
    AdminAudit.change(
        node,
        MethodAccess.caller(),
        request,
        new ProgressStream((ServerCallStreamObserver<ChangeMembersProgress>) progress));
  }

  @Override
  public void bootstrap(BootstrapRequest request, StreamObserver<BootstrapReply> reply) {
    String caller = MethodAccess.caller();
    respond(
        node.bootstrap()
            .thenApply(bootstrapped -> {
              node.audit(
                  caller,
                  "bootstrap its groups",
                  bootstrapped ? "bootstrapped" : "already bootstrapped");
              // Despite its name, the field says whether groups were bootstrapped.
              return BootstrapReply.newBuilder().setRestarts(bootstrapped).build();
            }),
        reply);
  }

  private static <T> void respond(CompletableFuture<T> future, StreamObserver<T> reply) {
    // With a handler, a reply to a cancelled call is dropped instead of throwing.
    ((ServerCallStreamObserver<T>) reply).setOnCancelHandler(() -> future.cancel(false));
    future.whenComplete((value, failure) -> {
      if (value != null) {
        reply.onNext(value);
        reply.onCompleted();
      } else {
        reply.onError(statusOf(failure).asRuntimeException());
      }
    });
  }

  private static Status statusOf(@Nullable Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause == null
        ? Status.INTERNAL.withDescription("the node gave no answer")
        : Status.INTERNAL.withDescription(String.valueOf(cause.getMessage())).withCause(cause);
  }
}
