package dev.flotilla.raft.transport;

import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.Network;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LayoutRequest;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.control.v1.ControlGrpc;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.request.ReplyOutbox;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's gRPC service for clients. It passes valid commands and queries from client streams to
 * the node, refuses other requests, and serves the cluster layout.
 */
final class ClientService extends ClientGrpc.ClientImplBase {
  private final Supplier<ClusterLayout> layout;
  private final String clusterId;
  private final NodeHandler node;
  private final Network network;
  private final Set<ClientStream> streams = ConcurrentHashMap.newKeySet();

  private final CallRules rules;

  private final HealthSource health;

  ClientService(
      Supplier<ClusterLayout> layout,
      NodeHandler node,
      Network network,
      CallRules rules,
      HealthSource health) {
    this.clusterId = layout.get().getClusterId();
    this.layout = layout;
    this.node = node;
    this.network = network;
    this.rules = rules;
    this.health = health;
  }

  @Override
  public StreamObserver<RequestBatch> exchange(StreamObserver<ReplyBatch> replies) {
    return open(replies, node::submit);
  }

  /** Returns the equivalent service for the control plane, whose requests may be privileged. */
  BindableService controlService() {
    return new ControlGrpc.ControlImplBase() {
      @Override
      public StreamObserver<RequestBatch> exchange(StreamObserver<ReplyBatch> replies) {
        return open(replies, node::submitOwn);
      }
    };
  }

  private StreamObserver<RequestBatch> open(
      StreamObserver<ReplyBatch> replies, BiConsumer<ClientChannel, RequestBatch> submit) {
    ServerCallStreamObserver<ReplyBatch> out = (ServerCallStreamObserver<ReplyBatch>) replies;
    Attributes call = CallAttributes.current();
    // The budget for unread replies may disconnect a client that stops reading.
    ClientStream stream =
        new ClientStream(
            out, network.currentLoop(), network.replies().open(() -> network.disconnect(call)));
    Runnable closed =
        () -> {
          stream.onClosed();
          streams.remove(stream);
        };
    out.setOnReadyThreshold(1);
    out.setOnReadyHandler(stream::flush);
    out.setOnCancelHandler(closed);
    out.setOnCloseHandler(closed);
    streams.add(stream);
    return new RequestObserver(stream, submit, MethodAccess.mayConfigure(call, clusterId));
  }

  @Override
  public void layout(LayoutRequest request, StreamObserver<ClusterLayout> response) {
    // Only the members are needed, not the state hashes, which are slow to compute.
    node.status(/* stateHash= */ false)
        .whenComplete((status, failure) -> {
          ClusterLayout known =
              status == null ? layout.get() : CurrentMembers.addTo(layout.get(), status);
          response.onNext(known.toBuilder().addAllBalancers(balancerUrls()).build());
          response.onCompleted();
        });
  }

  private List<String> balancerUrls() {
    return health.report().stream()
        .flatMap(report -> report.getBalancersList().stream())
        .map(balancer -> balancer.getInfo().getUrl())
        .filter(url -> !url.isEmpty())
        .distinct()
        .toList();
  }

  void endStreams() {
    for (ClientStream stream : streams) {
      stream.finish();
    }
  }

  private final class RequestObserver implements StreamObserver<RequestBatch> {
    private final ClientStream stream;
    private final BiConsumer<ClientChannel, RequestBatch> submit;

    /** Whether the caller may write to the metadata group. */
    private final boolean privileged;

    /** The feature level that the client has declared, or -1 until its first batch is accepted. */
    private int level = -1;

    /** Whether the client is an application, whose requests are also passed to {@code health}. */
    private boolean bypassesBalancer;

    RequestObserver(
        ClientStream stream, BiConsumer<ClientChannel, RequestBatch> submit, boolean privileged) {
      this.stream = stream;
      this.submit = submit;
      this.privileged = privileged;
    }

    @Override
    public void onNext(RequestBatch batch) {
      if (stream.isClosed()) {
        return;
      }
      if (level < 0 && !admit(batch)) {
        return;
      }
      if (batch.getPing()) {
        stream.reply(Reply.getDefaultInstance());
        stream.flush();
      }
      if (bypassesBalancer) {
        health.onDirectRequests(batch);
      }
      RequestBatch accepted = refuseInvalid(batch);
      if (accepted.getRequestsCount() > 0) {
        submit.accept(stream, accepted);
      }
    }

    private boolean admit(RequestBatch first) {
      if (first.getClusterId().equals(clusterId)) {
        level = Math.max(0, first.getLevel());
        bypassesBalancer = !first.getInternal();
        return true;
      }
      // The status code tells the client that no request on this stream was accepted.
      stream.end(
          Status.FAILED_PRECONDITION.withDescription(
              "this node belongs to cluster '%s', the client asked for '%s'"
                  .formatted(clusterId, first.getClusterId())));
      return false;
    }

    /** Refuses requests that are malformed or not permitted for this client; returns the rest. */
    private RequestBatch refuseInvalid(RequestBatch batch) {
      boolean allValid = true;
      for (Request request : batch.getRequestsList()) {
        allValid &= refusal(request) == null;
      }
      if (allValid) {
        return batch;
      }
      RequestBatch.Builder valid = RequestBatch.newBuilder();
      for (Request request : batch.getRequestsList()) {
        Reply.Builder refusal = refusal(request);
        if (refusal == null) {
          valid.addRequests(request);
        } else {
          stream.reply(refusal.setId(request.getId()).build());
        }
      }
      stream.flush();
      return valid.build();
    }

    /** Returns the refusal of a request that is invalid or cannot be served yet, or null. */
    private Reply.@Nullable Builder refusal(Request request) {
      String reason = refusalReason(request);
      ErrorCode code =
          reason != null ? ErrorCode.ERROR_CODE_MALFORMED : ErrorCode.ERROR_CODE_OVERLOADED;
      reason = reason != null ? reason : rules.retryReason(request);
      return reason == null ? null : ReplyOutbox.refusal(Outcome.OUTCOME_NOT_APPLIED, code, reason);
    }

    private @Nullable String refusalReason(Request request) {
      if (request.getGroup() <= 0 || !(request.hasCommand() || request.hasQuery())) {
        return "a request names a group and holds a command or a query";
      }
      return rules.rejectionReason(request, level, privileged);
    }

    @Override
    public void onError(Throwable failure) {
      // The handler of cancelled calls cleans up.
    }

    @Override
    public void onCompleted() {
      stream.finish();
    }
  }
}
