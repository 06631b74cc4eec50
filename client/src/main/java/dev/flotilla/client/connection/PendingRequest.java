package dev.flotilla.client.connection;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A request of a {@link NodeClient}. After submission only the client's event loop uses it. */
final class PendingRequest extends DeadlineWheel.Item {
  /** The bytes added to each request's body size when computing the size of a batch. */
  static final int OVERHEAD_BYTES = 64;

  private final int group;
  private final ByteString body;

  /** The consistency of a query, or null for a command. */
  private final @Nullable ReadConsistency consistency;

  /** The log index that a replica must have applied before it serves a stale query. */
  private final long minIndex;

  private final @Nullable BackgroundKind background;
  private final long deadlineNanos;
  private final Consumer<Reply> onReply;
  private long id;
  private boolean completed;

  PendingRequest(
      int group,
      ByteString body,
      @Nullable ReadConsistency consistency,
      long minIndex,
      @Nullable BackgroundKind background,
      long deadlineNanos,
      Consumer<Reply> onReply) {
    this.group = group;
    this.body = body;
    this.consistency = consistency;
    this.minIndex = minIndex;
    this.background = background;
    this.deadlineNanos = deadlineNanos;
    this.onReply = onReply;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  int costBytes() {
    return OVERHEAD_BYTES + body.size();
  }

  /** Returns the request's id, or 0 until the request is passed to a stream. */
  long id() {
    return id;
  }

  boolean isCompleted() {
    return completed;
  }

  /** Converts to the wire form, with the remaining time. From now on the request counts as sent. */
  Request toWire(long newId, long nowNanos) {
    id = newId;
    long leftMillis = Math.max(1, (deadlineNanos - nowNanos) / 1_000_000L);
    Request.Builder request =
        Request.newBuilder()
            .setId(newId)
            .setGroup(group)
            .setTimeoutMillis((int) Math.min(Integer.MAX_VALUE, leftMillis));
    if (background != null) {
      request.setBackground(background.label());
    }
    return consistency == null
        ? request.setCommand(body).build()
        : request.setQuery(body).setConsistency(consistency).setMinIndex(minIndex).build();
  }

  /**
   * Returns the reply to report when the node did not respond. A command passed to a stream may
   * have reached the log, so its outcome is unknown. All other requests were not applied.
   */
  Reply noResponseReply(ErrorCode error, String message) {
    return consistency == null && id != 0
        ? errorReply(Outcome.OUTCOME_UNKNOWN, error, message)
        : notApplied(error, message);
  }

  static Reply notApplied(ErrorCode error, String message) {
    return errorReply(Outcome.OUTCOME_NOT_APPLIED, error, message);
  }

  private static Reply errorReply(Outcome outcome, ErrorCode error, String message) {
    return Reply.newBuilder().setOutcome(outcome).setError(error).setMessage(message).build();
  }

  /** Passes the reply to the callback. Must be called only once. */
  void complete(Reply reply) {
    if (completed) {
      throw new IllegalStateException("request " + id + " answered twice");
    }
    completed = true;
    onReply.accept(reply);
  }
}
