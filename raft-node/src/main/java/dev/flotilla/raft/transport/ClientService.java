package dev.flotilla.raft.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.net.CallAttributes;
import dev.flotilla.net.Network;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.LayoutRequest;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.request.ReplyOutbox;
import dev.flotilla.range.KeyInterval;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Serves client streams. It passes commands and queries to the node and refuses the rest. */
final class ClientService extends ClientGrpc.ClientImplBase {
  private static final KeyInterval LAYOUT_KEYS =
      KeyInterval.ofPrefix(ByteString.copyFromUtf8("layout/"));

  /** Clients read this absent key to wait for the next revision. */
  private static final KeyInterval NO_KEY = KeyInterval.ofKey(KeyInterval.UNBOUNDED);

  private final Supplier<ClusterLayout> layout;
  private final String clusterId;
  private final NodeHandler node;
  private final Network network;
  private final Set<ClientStream> streams = ConcurrentHashMap.newKeySet();

  /** Groups that store the layout and access rules. Only privileged clients may change them. */
  private final Set<Integer> controlPlane;

  ClientService(Supplier<ClusterLayout> layout, NodeHandler node, Network network) {
    ClusterLayout first = layout.get();
    this.clusterId = first.getClusterId();
    this.layout = layout;
    this.node = node;
    this.network = network;
    this.controlPlane =
        first.getGroupsList().stream()
            .filter(group ->
                group.getKind() == GroupKind.GROUP_KIND_MVCC && group.getName().equals("meta"))
            .map(GroupLayout::getId)
            .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public StreamObserver<RequestBatch> exchange(StreamObserver<ReplyBatch> replies) {
    ServerCallStreamObserver<ReplyBatch> out = (ServerCallStreamObserver<ReplyBatch>) replies;
    Attributes call = CallAttributes.current();
    ClientStream stream =
        new ClientStream(
            out, network.currentLoop(), network.replies().open(() -> network.disconnect(call)));
    Runnable closed =
        () -> {
          stream.closed();
          streams.remove(stream);
        };
    out.setOnReadyThreshold(1);
    out.setOnReadyHandler(stream::flush);
    out.setOnCancelHandler(closed);
    out.setOnCloseHandler(closed);
    streams.add(stream);
    return new Requests(stream, MethodAccess.mayConfigure(call, clusterId));
  }

  @Override
  public void layout(LayoutRequest request, StreamObserver<ClusterLayout> answer) {
    node.status(false)
        .whenComplete((status, failure) -> {
          answer.onNext(status == null ? layout.get() : CurrentMembers.addTo(layout.get(), status));
          answer.onCompleted();
        });
  }

  void endStreams() {
    for (ClientStream stream : streams) {
      stream.finish();
    }
  }

  private final class Requests implements StreamObserver<RequestBatch> {
    private final ClientStream stream;
    private final boolean mayConfigure;
    private boolean admitted;

    /**
     * @param mayConfigure whether the client may change the control plane
     */
    Requests(ClientStream stream, boolean mayConfigure) {
      this.stream = stream;
      this.mayConfigure = mayConfigure;
    }

    @Override
    public void onNext(RequestBatch batch) {
      if (stream.hasEnded()) {
        return;
      }
      if (!admitted && !admit(batch)) {
        return;
      }
      RequestBatch accepted = refuseInvalid(batch);
      if (accepted.getRequestsCount() > 0) {
        node.submit(stream, accepted);
      }
    }

    private boolean admit(RequestBatch first) {
      if (first.getClusterId().equals(clusterId)) {
        admitted = true;
        return true;
      }
      // The status code tells the client that no request on this stream was accepted.
      stream.end(
          Status.FAILED_PRECONDITION.withDescription(
              "this node belongs to cluster '%s', the client asked for '%s'"
                  .formatted(clusterId, first.getClusterId())));
      return false;
    }

    /** Refuses requests that are malformed or not for this client; returns the rest. */
    private RequestBatch refuseInvalid(RequestBatch batch) {
      boolean allValid = true;
      for (Request request : batch.getRequestsList()) {
        allValid &= refusalReason(request) == null;
      }
      if (allValid) {
        return batch;
      }
      RequestBatch.Builder rest = RequestBatch.newBuilder();
      for (Request request : batch.getRequestsList()) {
        String reason = refusalReason(request);
        if (reason == null) {
          rest.addRequests(request);
        } else {
          stream.reply(
              ReplyOutbox.refusal(
                      Outcome.OUTCOME_NOT_APPLIED, ErrorCode.ERROR_CODE_MALFORMED, reason)
                  .setId(request.getId())
                  .build());
        }
      }
      stream.flush();
      return rest.build();
    }

    private @Nullable String refusalReason(Request request) {
      if (request.getGroup() <= 0 || !(request.hasCommand() || request.hasQuery())) {
        return "a request names a group and holds a command or a query";
      }
      if (mayConfigure || !controlPlane.contains(request.getGroup())) {
        return null;
      }
      return request.hasQuery() && readsLayoutOnly(request.getQuery())
          ? null
          : "the group meta is for nodes, balancers and operators; others may read its layout only";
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

  /** The group meta also holds the hashes of passwords and tokens. */
  private static boolean readsLayoutOnly(ByteString bytes) {
    Query query;
    try {
      query = Query.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
    return switch (query.getOpCase()) {
      case RANGE -> isLayout(query.getRange().getKey(), query.getRange().getRangeEnd());
      case EVENTS -> isLayout(query.getEvents().getKey(), query.getEvents().getRangeEnd());
      case STATE, OP_NOT_SET -> true;
      case TXN, LEASE, LEASES -> false;
    };
  }

  private static boolean isLayout(ByteString key, ByteString rangeEnd) {
    KeyInterval keys = KeyInterval.of(key, rangeEnd);
    return LAYOUT_KEYS.covers(keys) || keys.equals(NO_KEY);
  }
}
