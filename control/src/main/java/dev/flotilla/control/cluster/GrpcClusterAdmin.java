package dev.flotilla.control.cluster;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.AdminGrpc.AdminStub;
import dev.flotilla.proto.admin.v1.BootstrapReply;
import dev.flotilla.proto.admin.v1.BootstrapRequest;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Program;
import dev.flotilla.proto.admin.v1.RaiseFormatReply;
import dev.flotilla.proto.admin.v1.RaiseFormatRequest;
import dev.flotilla.proto.admin.v1.RecordAccessRecoveryReply;
import dev.flotilla.proto.admin.v1.RecordAccessRecoveryRequest;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A gRPC client of the nodes' admin services, which connects to each node on first use. */
public final class GrpcClusterAdmin implements ClusterAdmin, AutoCloseable {
  private final NodeChannels channels;
  private final Network network;
  private final @Nullable Executor balancerThreads;

  /** Describes this process to the nodes. */
  private final Program caller;

  public GrpcClusterAdmin(Network network) {
    this(network, /* balancerThreads= */ null);
  }

  /**
   * With {@code balancerThreads}, nodes list this process among the cluster's balancers. Answers
   * arrive on those threads, because evaluating them on an event loop would delay clients.
   */
  public GrpcClusterAdmin(Network network, @Nullable Executor balancerThreads) {
    this.balancerThreads = balancerThreads;
    String version = GrpcClusterAdmin.class.getPackage().getImplementationVersion();
    this.channels = new NodeChannels(network);
    this.network = network;
    this.caller =
        Program.newBuilder()
            .setVersion(version == null ? "development" : version)
            .setNewestLevel(Levels.NEWEST)
            .setBalancer(balancerThreads != null)
            .build();
  }

  @Override
  public CompletableFuture<NodeAnswer> status(
      String address, StatusRequest request, Deadline deadline) {
    // A balancer attaches its failing background tasks, for the status that the nodes report.
    StatusRequest requestWithCaller =
        request.toBuilder()
            .setCaller(caller)
            .addAllFailingTasks(caller.getBalancer() ? Tasks.PROCESS.failing() : List.of())
            .build();
    return call(
            address,
            deadline,
            new Call<NodeStatus>(),
            (stub, call) -> stub.status(requestWithCaller, call))
        .thenApply(call -> call.last != null ? new NodeAnswer.Answered(call.last) : problem(call));
  }

  /**
   * In TLS 1.3 a server checks the client's certificate after the client's handshake has ended, so
   * a rejection may arrive as a closed connection.
   */
  private Unreachable problem(Call<?> call) {
    Unreachable problem = call.problem();
    Throwable cause = call.status.getCause();
    boolean mayBeRejected =
        problem.connectFailure() == ConnectFailure.OWN_REJECTED
            || (problem.kind() == Unreachable.Kind.DOWN
                && !(cause instanceof ConnectException || cause instanceof NoRouteToHostException));
    return mayBeRejected && network.hasExpiredCertificate()
        ? new Unreachable(ConnectFailure.OWN_EXPIRED)
        : problem;
  }

  @Override
  public CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
      String address, TransferLeadershipRequest request, Deadline deadline) {
    Call<TransferLeadershipReply> transfer = new Call<>();
    return call(address, deadline, transfer, (stub, call) -> stub.transferLeadership(request, call))
        .thenApply(call -> {
          if (!call.isDenied()) {
            return Optional.ofNullable(call.last);
          }
          TransferLeadershipReply.Builder denial = TransferLeadershipReply.newBuilder();
          denial.addTransfersBuilder().setGroup(request.getGroup()).setMessage(call.description());
          return Optional.of(denial.build());
        });
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      String address,
      ChangeMembersRequest request,
      Deadline deadline,
      Consumer<ChangeMembersProgress> onStep) {
    return call(
            address,
            deadline,
            new Call<>(onStep),
            (stub, call) -> stub.changeMembers(request, call))
        .thenApply(call -> {
          if (call.status.getCode() == Status.Code.INVALID_ARGUMENT) {
            throw new IllegalArgumentException(call.description());
          }
          return call.isDenied()
              ? Optional.of(
                  ChangeMembersProgress.newBuilder()
                      .setStage(ChangeStage.CHANGE_STAGE_NOT_APPLIED)
                      .setMessage(call.description())
                      .build())
              : Optional.ofNullable(call.last);
        });
  }

  /**
   * Bootstraps an empty node's groups. Completes with the reason for a failure, or empty if the
   * node accepted or already has its groups.
   */
  public CompletableFuture<Optional<String>> bootstrap(String address, Deadline deadline) {
    BootstrapRequest request = BootstrapRequest.getDefaultInstance();
    return call(
            address,
            deadline,
            new Call<BootstrapReply>(),
            (stub, call) -> stub.bootstrap(request, call))
        .thenApply(Call::failureReason);
  }

  /**
   * Raises the format version of a node's data directory, so that earlier releases refuse to open
   * it. Completes with the reason for a failure, or empty if the directory now has that format.
   */
  public CompletableFuture<Optional<String>> raiseFormat(
      String address, int format, Deadline deadline) {
    RaiseFormatRequest request = RaiseFormatRequest.newBuilder().setFormat(format).build();
    return call(
            address,
            deadline,
            new Call<RaiseFormatReply>(),
            (stub, call) -> stub.raiseFormat(request, call))
        .thenApply(Call::failureReason);
  }

  /** Adds an access recovery to a node's audit log. Completes with whether the node has it. */
  public CompletableFuture<Boolean> recordAccessRecovery(String address, Deadline deadline) {
    RecordAccessRecoveryRequest request = RecordAccessRecoveryRequest.getDefaultInstance();
    return call(
            address,
            deadline,
            new Call<RecordAccessRecoveryReply>(),
            (stub, call) -> stub.recordAccessRecovery(request, call))
        .thenApply(call -> call.failureReason().isEmpty());
  }

  /** Starts the call. The future completes normally when the call ends, even if the call failed. */
  private <T> CompletableFuture<Call<T>> call(
      String address, Deadline deadline, Call<T> call, BiConsumer<AdminStub, Call<T>> method) {
    try {
      AdminStub stub = AdminGrpc.newStub(channels.channelTo(address)).withDeadline(deadline);
      method.accept(balancerThreads == null ? stub : stub.withExecutor(balancerThreads), call);
    } catch (StatusRuntimeException e) {
      call.onError(e);
    }
    return call.ended;
  }

  @Override
  public void retainOnly(Collection<String> addresses) {
    channels.retainOnly(addresses);
  }

  @Override
  public void close() {
    channels.close();
  }

  /** Keeps the last message of a call, and the status that the call ends with. */
  private static final class Call<T> implements StreamObserver<T> {
    final CompletableFuture<Call<T>> ended = new CompletableFuture<>();
    @Nullable T last;
    Status status = Status.OK;

    /** Receives every message but the last. */
    private final Consumer<T> onStep;

    Call() {
      this(_ -> {});
    }

    Call(Consumer<T> onStep) {
      this.onStep = onStep;
    }

    boolean isDenied() {
      return switch (status.getCode()) {
        case PERMISSION_DENIED, UNAUTHENTICATED, FAILED_PRECONDITION -> true;
        default -> false;
      };
    }

    String description() {
      return String.valueOf(status.getDescription());
    }

    /** Returns why the call failed, or empty if the node replied. */
    Optional<String> failureReason() {
      if (last != null) {
        return Optional.empty();
      }
      boolean hasDescription = isDenied() || status.getCode() == Status.Code.INTERNAL;
      return Optional.of(hasDescription ? description() : problem().reason());
    }

    /** Returns why no message was received. */
    Unreachable problem() {
      return switch (status.getCode()) {
        case UNAVAILABLE ->
            Optional.ofNullable(status.getCause())
                .flatMap(ConnectFailure::of)
                .map(Unreachable::new)
                .orElse(Unreachable.DOWN);
        case INVALID_ARGUMENT -> Unreachable.other(description());
        case UNAUTHENTICATED -> Unreachable.OTHER_SECRET;
        default -> Unreachable.TIMED_OUT;
      };
    }

    @Override
    public void onNext(T message) {
      if (last != null) {
        onStep.accept(last);
      }
      last = message;
    }

    @Override
    public void onError(Throwable failure) {
      status = Status.fromThrowable(failure);
      onCompleted();
    }

    @Override
    public void onCompleted() {
      ended.complete(this);
    }
  }
}
