package dev.flotilla.client.cluster;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.AdminGrpc.AdminStub;
import dev.flotilla.proto.admin.v1.BootstrapReply;
import dev.flotilla.proto.admin.v1.BootstrapRequest;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Admin services over gRPC. Connects to a node on first use. */
public final class GrpcClusterAdmin implements ClusterAdmin, AutoCloseable {
  private final Network network;

  // Guarded by this.
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  public GrpcClusterAdmin(Network network) {
    this.network = network;
  }

  @Override
  public CompletableFuture<NodeAnswer> status(
      String address, StatusRequest request, Deadline deadline) {
    CompletableFuture<NodeAnswer> answer = new CompletableFuture<>();
    call(
        address,
        deadline,
        (AdminStub stub, LastMessage<NodeStatus> reply) -> stub.status(request, reply),
        _ -> {},
        (status, end) ->
            answer.complete(
                status != null
                    ? new NodeAnswer.Answered(status)
                    : new NodeAnswer.Unreachable(reason(end))));
    return answer;
  }

  private static String reason(Status end) {
    return switch (end.getCode()) {
      case UNAVAILABLE -> "down";
      case INVALID_ARGUMENT -> String.valueOf(end.getDescription());
      default -> "does not answer";
    };
  }

  @Override
  public CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
      String address, TransferLeadershipRequest request, Deadline deadline) {
    CompletableFuture<Optional<TransferLeadershipReply>> answer = new CompletableFuture<>();
    call(
        address,
        deadline,
        (AdminStub stub, LastMessage<TransferLeadershipReply> reply) ->
            stub.transferLeadership(request, reply),
        _ -> {},
        (reply, end) ->
            answer.complete(
                isDenied(end)
                    ? Optional.of(
                        TransferLeadershipReply.newBuilder()
                            .addTransfers(
                                TransferLeadershipReply.Transfer.newBuilder()
                                    .setGroup(request.getGroup())
                                    .setMessage(String.valueOf(end.getDescription())))
                            .build())
                    : Optional.ofNullable(reply)));
    return answer;
  }

  @Override
  public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
      String address,
      ChangeMembersRequest request,
      Deadline deadline,
      Consumer<ChangeMembersProgress> onStep) {
    CompletableFuture<Optional<ChangeMembersProgress>> answer = new CompletableFuture<>();
    call(
        address,
        deadline,
        (AdminStub stub, LastMessage<ChangeMembersProgress> reply) ->
            stub.changeMembers(request, reply),
        onStep,
        (last, end) -> {
          if (end.getCode() == Status.Code.INVALID_ARGUMENT) {
            answer.completeExceptionally(new IllegalArgumentException(end.getDescription()));
          } else if (isDenied(end)) {
            answer.complete(
                Optional.of(
                    ChangeMembersProgress.newBuilder()
                        .setStage(ChangeStage.CHANGE_STAGE_NOT_APPLIED)
                        .setMessage(String.valueOf(end.getDescription()))
                        .build()));
          } else {
            answer.complete(Optional.ofNullable(last));
          }
        });
    return answer;
  }

  /**
   * Bootstraps the groups of a node that has no data.
   *
   * @return why it refused; empty when it accepted, or has its groups already
   */
  public CompletableFuture<Optional<String>> bootstrap(String address, Deadline deadline) {
    CompletableFuture<Optional<String>> answer = new CompletableFuture<>();
    call(
        address,
        deadline,
        (AdminStub stub, LastMessage<BootstrapReply> reply) ->
            stub.bootstrap(BootstrapRequest.getDefaultInstance(), reply),
        _ -> {},
        (reply, end) ->
            answer.complete(
                reply != null
                    ? Optional.empty()
                    : Optional.of(
                        isDenied(end) ? String.valueOf(end.getDescription()) : reason(end))));
    return answer;
  }

  private static boolean isDenied(Status end) {
    return end.getCode() == Status.Code.PERMISSION_DENIED;
  }

  /**
   * @param onStep called with every message but the last
   * @param onEnd called once, with the last message or null
   */
  private <T> void call(
      String address,
      Deadline deadline,
      BiConsumer<AdminStub, LastMessage<T>> method,
      Consumer<T> onStep,
      BiConsumer<@Nullable T, Status> onEnd) {
    ManagedChannel channel;
    try {
      channel = channel(address);
    } catch (IllegalArgumentException e) {
      onEnd.accept(null, Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
      return;
    }
    if (channel == null) {
      onEnd.accept(null, Status.CANCELLED);
      return;
    }
    // Reconnects at once instead of after gRPC's exponential back-off.
    channel.resetConnectBackoff();
    method.accept(
        AdminGrpc.newStub(channel).withDeadline(deadline), new LastMessage<>(onStep, onEnd));
  }

  /** Null after {@link #close}. */
  private synchronized @Nullable ManagedChannel channel(String address) {
    return closed
        ? null
        : channels.computeIfAbsent(
            address,
            text -> network.channelBuilder(NodeAddress.parse(text), network.nextLoop()).build());
  }

  @Override
  public synchronized void retainOnly(Collection<String> addresses) {
    Set<String> wanted = Set.copyOf(addresses);
    channels
        .entrySet()
        .removeIf(entry -> {
          boolean unwanted = !wanted.contains(entry.getKey());
          if (unwanted) {
            entry.getValue().shutdown();
          }
          return unwanted;
        });
  }

  @Override
  public synchronized void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }

  private static final class LastMessage<T> implements StreamObserver<T> {
    private final Consumer<T> onStep;
    private final BiConsumer<@Nullable T, Status> onEnd;
    private @Nullable T last;

    LastMessage(Consumer<T> onStep, BiConsumer<@Nullable T, Status> onEnd) {
      this.onStep = onStep;
      this.onEnd = onEnd;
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
      onEnd.accept(last, Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      onEnd.accept(last, Status.OK);
    }
  }
}
