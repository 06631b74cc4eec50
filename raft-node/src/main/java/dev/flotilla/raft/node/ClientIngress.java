package dev.flotilla.raft.node;

import com.google.protobuf.ByteString;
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
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Accepts client requests on the transport's threads. Without involving the loop, it refuses
 * requests that are malformed, too large, for a group not hosted here, or beyond the queue's limit.
 */
final class ClientIngress {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  /** Caps client timeouts, because a request occupies memory until it times out. */
  static final long MAX_TIMEOUT_MILLIS = 600_000;

  private final NodeOptions.Limits limits;
  private final Map<Integer, Integer> maxCommandBytes;
  private final Clock clock;
  private final EventQueue queue;
  private final NodeMetrics metrics;

  /**
   * @param maxCommandBytes by group; the node hosts no others
   */
  ClientIngress(
      NodeOptions.Limits limits,
      Map<Integer, Integer> maxCommandBytes,
      Clock clock,
      EventQueue queue,
      NodeMetrics metrics) {
    this.limits = limits;
    this.maxCommandBytes = maxCommandBytes;
    this.clock = clock;
    this.queue = queue;
    this.metrics = metrics;
  }

  void submit(ClientChannel channel, RequestBatch batch) {
    long nowNanos = clock.nanoTime();
    List<ClientCall> calls = new ArrayList<>(batch.getRequestsCount());
    boolean answered = false;
    for (Request request : batch.getRequestsList()) {
      ErrorCode error = check(request);
      if (error == ErrorCode.ERROR_CODE_NONE) {
        calls.add(call(channel, request, nowNanos));
      } else {
        refuse(channel, request, error);
        answered = true;
      }
    }
    metrics.requestsReceived.addAndGet(batch.getRequestsCount());
    if (!calls.isEmpty()) {
      answered |= offer(calls);
    }
    if (answered) {
      channel.flush();
    }
  }

  /** Returns whether any request was refused. */
  private boolean offer(List<ClientCall> calls) {
    int taken = queue.offerCalls(calls);
    if (taken == calls.size()) {
      return false;
    }
    boolean closed = taken < 0;
    for (int i = Math.max(0, taken); i < calls.size(); i++) {
      calls
          .get(i)
          .answer(
              ReplyOutbox.refusal(
                  Outcome.OUTCOME_NOT_APPLIED,
                  closed ? ErrorCode.ERROR_CODE_SHUTTING_DOWN : ErrorCode.ERROR_CODE_OVERLOADED,
                  closed ? "this node has stopped" : "too many requests wait for this node"));
    }
    if (!closed) {
      metrics.requestsOverloaded.addAndGet(calls.size() - taken);
    }
    return true;
  }

  private ErrorCode check(Request request) {
    ByteString body =
        switch (request.getBodyCase()) {
          case COMMAND -> request.getCommand();
          case QUERY -> request.getQuery();
          // The transport answers these itself.
          case BODY_NOT_SET -> null;
        };
    if (body == null) {
      return ErrorCode.ERROR_CODE_MALFORMED;
    }
    Integer maxBytes = maxCommandBytes.get(request.getGroup());
    if (maxBytes == null) {
      return ErrorCode.ERROR_CODE_UNKNOWN_GROUP;
    }
    return body.size() > maxBytes ? ErrorCode.ERROR_CODE_TOO_LARGE : ErrorCode.ERROR_CODE_NONE;
  }

  private ClientCall call(ClientChannel channel, Request request, long nowNanos) {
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
      // A newer client may send an unknown value; the strongest consistency is always correct.
      case READ_CONSISTENCY_UNSPECIFIED, READ_CONSISTENCY_LINEARIZABLE, UNRECOGNIZED ->
          ClientCall.Kind.QUERY;
    };
  }

  private void refuse(ClientChannel channel, Request request, ErrorCode error) {
    String message =
        switch (error) {
          case ERROR_CODE_TOO_LARGE ->
              "a command or query may have " + maxCommandBytes.get(request.getGroup()) + " bytes";
          case ERROR_CODE_UNKNOWN_GROUP -> "this node does not host the group";
          default -> "the request holds neither a command nor a query";
        };
    channel.reply(
        ReplyOutbox.refusal(Outcome.OUTCOME_NOT_APPLIED, error, message)
            .setId(request.getId())
            .build());
  }
}
