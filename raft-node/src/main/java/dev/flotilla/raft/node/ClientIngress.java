package dev.flotilla.raft.node;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Accepts client requests on the transport's threads and queues them for the node's event loop.
 * Requests that are malformed, too large, for a group not hosted here, or beyond the {@link
 * InflightLimit} are refused without involving the loop. A roll call goes directly to its handler.
 */
final class ClientIngress {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  static final String NOT_HOSTED = "this node does not host the group";

  /** Caps client timeouts, because a request occupies memory until it times out. */
  static final long MAX_TIMEOUT_MILLIS = 600_000;

  /**
   * The amount by which an internal request may exceed the size limit. To migrate slots, the
   * control plane sends whole stored records, which are larger than the commands that created them.
   * The record of a prepared transaction's locks may have 4.5 MiB and 16,384 keys, regardless of
   * the value size limit.
   */
  private static final int INTERNAL_EXTRA_BYTES = 6 << 20;

  /**
   * A driver of 0.7 names no kind, but ends a move's background steps with field 57 set to true.
   */
  private static final ByteString MOVE_FLAG_OF_0_7 = ByteString.fromHex("c80301");

  /**
   * The request limits and the roll call handler of a hosted group.
   *
   * @param acceptsLarge tests whether the state machine exempts a request from {@code
   *     maxCommandBytes}, given its bytes and whether it is a command
   * @param inflight the group's share of the node's limit on pending requests
   */
  record Group(
      int maxCommandBytes,
      BiPredicate<byte[], Boolean> acceptsLarge,
      InflightLimit.Share inflight,
      Consumer<ClientCall> rollCallHandler) {

    boolean acceptsSizeOf(ClientCall call, boolean internal) {
      return call.bytes() - (internal ? INTERNAL_EXTRA_BYTES : 0) <= maxCommandBytes
          || acceptsLarge.test(call.body().toByteArray(), call.kind() == ClientCall.Kind.COMMAND);
    }
  }

  private final NodeOptions.Limits limits;
  private final Map<Integer, Group> groups;
  private final Clock clock;
  private final EventQueue queue;
  private final NodeMetrics metrics;

  /** {@code groups} has the open replicas by group id, which the event loop keeps up to date. */
  ClientIngress(
      NodeOptions.Limits limits,
      Map<Integer, Group> groups,
      Clock clock,
      EventQueue queue,
      NodeMetrics metrics) {
    this.limits = limits;
    this.groups = groups;
    this.clock = clock;
    this.queue = queue;
    this.metrics = metrics;
  }

  void submit(ClientChannel channel, RequestBatch batch) {
    submit(channel, batch, /* internal= */ false);
  }

  /**
   * Queues or refuses each request of a batch. Internal requests come from the control plane
   * instead of a client, and may be privileged.
   */
  void submit(ClientChannel channel, RequestBatch batch, boolean internal) {
    long nowNanos = clock.nanoTime();
    List<ClientCall> calls = new ArrayList<>(batch.getRequestsCount());
    for (Request request : batch.getRequestsList()) {
      ClientCall call = newCall(channel, request, nowNanos);
      call.onQueued(nowNanos);
      call.setBackground(BackgroundKind.labelled(request.getBackground()));
      if (internal) {
        call.markInternal();
        if (call.background() == null && call.body().endsWith(MOVE_FLAG_OF_0_7)) {
          call.setBackground(BackgroundKind.MOVE);
        }
      }
      Group group = groups.get(request.getGroup());
      if (request.getBodyCase() == Request.BodyCase.BODY_NOT_SET) {
        refuse(
            call,
            ErrorCode.ERROR_CODE_MALFORMED,
            "the request holds neither a command nor a query");
      } else if (group == null) {
        refuse(call, ErrorCode.ERROR_CODE_UNKNOWN_GROUP, NOT_HOSTED);
      } else if (!group.acceptsSizeOf(call, internal)) {
        refuse(
            call,
            ErrorCode.ERROR_CODE_TOO_LARGE,
            "a command or query may have " + group.maxCommandBytes() + " bytes");
      } else if (!call.tryAcquire(group.inflight())) {
        metrics.requestsOverloaded.incrementAndGet();
        refuse(call, ErrorCode.ERROR_CODE_OVERLOADED, "too many requests wait for this node");
      } else if (call.kind() == ClientCall.Kind.ROLL_CALL) {
        group.rollCallHandler().accept(call);
      } else {
        calls.add(call);
      }
    }
    metrics.requestsReceived.addAndGet(batch.getRequestsCount());
    if (!calls.isEmpty() && !queue.offerCalls(calls)) {
      calls.forEach(
          call -> refuse(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this node has stopped"));
      calls.clear();
    }
    if (calls.size() < batch.getRequestsCount()) {
      channel.flush();
    }
  }

  private ClientCall newCall(ClientChannel channel, Request request, long nowNanos) {
    long timeoutMillis =
        request.getTimeoutMillis() == 0
            ? limits.defaultTimeoutMillis()
            : Math.min(MAX_TIMEOUT_MILLIS, Integer.toUnsignedLong(request.getTimeoutMillis()));
    boolean command = request.getBodyCase() == Request.BodyCase.COMMAND;
    return new ClientCall(
        channel,
        request.getId(),
        request.getGroup(),
        command ? ClientCall.Kind.COMMAND : queryKind(request.getConsistency()),
        command ? request.getCommand() : request.getQuery(),
        nowNanos + timeoutMillis * NANOS_PER_MILLI,
        Math.max(0, request.getMinIndex()));
  }

  private static ClientCall.Kind queryKind(ReadConsistency consistency) {
    return switch (consistency) {
      case READ_CONSISTENCY_STALE -> ClientCall.Kind.STALE_QUERY;
      case READ_CONSISTENCY_LEASE -> ClientCall.Kind.LEASE_QUERY;
      case READ_CONSISTENCY_ROLL_CALL -> ClientCall.Kind.ROLL_CALL;
      // A newer client may send an unknown value; the strongest consistency is always correct.
      case READ_CONSISTENCY_UNSPECIFIED, READ_CONSISTENCY_LINEARIZABLE, UNRECOGNIZED ->
          ClientCall.Kind.QUERY;
    };
  }

  private static void refuse(ClientCall call, ErrorCode error, String message) {
    call.answer(ReplyOutbox.refusal(Outcome.OUTCOME_NOT_APPLIED, error, message));
  }
}
