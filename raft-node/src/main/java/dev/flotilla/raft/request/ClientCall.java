package dev.flotilla.raft.request;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client request inside the node. One thread at a time uses a call: first a transport thread,
 * then the node's event loop, then the state machine's thread. {@link #answer} drops all replies
 * but the first, so a request is answered exactly once (hazard H31 in docs/internals/hazards.md).
 */
public final class ClientCall {
  /** The heap that a call takes besides its body. */
  private static final int OVERHEAD_BYTES = 256;

  private final ClientChannel channel;
  private final long id;
  private final int group;
  private final Kind kind;
  private final long deadlineNanos;
  private final int bytes;
  private final long minIndex;
  private @Nullable ByteString body;
  private InflightLimit.@Nullable Share inflight;
  private int reservedBytes;
  private boolean answered;
  private boolean internal;
  private @Nullable Reply replyFields;
  private @Nullable BackgroundKind background;
  private long queuedAtNanos;
  private long delayNanos;
  private @Nullable CompletableFuture<?> prefetch;

  public enum Kind {
    COMMAND,
    /** A linearizable query, confirmed by a quorum round. */
    QUERY,
    /** A linearizable query that the leader's lease may confirm without a quorum round. */
    LEASE_QUERY,
    /** A query answered from the state this replica has. */
    STALE_QUERY,
    /** A query for the {@code RollCallResponder}, which bypasses the event loop. */
    ROLL_CALL
  }

  /** Creates a call. A stale query is answered only once {@code minIndex} is applied. */
  public ClientCall(
      ClientChannel channel,
      long id,
      int group,
      Kind kind,
      ByteString body,
      long deadlineNanos,
      long minIndex) {
    this.channel = channel;
    this.id = id;
    this.group = group;
    this.kind = kind;
    this.body = body;
    this.bytes = body.size();
    this.deadlineNanos = deadlineNanos;
    this.minIndex = minIndex;
  }

  ClientChannel channel() {
    return channel;
  }

  /** See {@link ClientChannel#maxUnreadBytes}. */
  public long maxUnreadBytes() {
    return channel.maxUnreadBytes();
  }

  public int group() {
    return group;
  }

  public Kind kind() {
    return kind;
  }

  /**
   * Marks this call as the control plane's, which may do more than clients, like assigning slots.
   */
  public void markInternal() {
    internal = true;
  }

  public boolean isInternal() {
    return internal;
  }

  /** Returns the kind of background work, or null for an ordinary request. */
  public @Nullable BackgroundKind background() {
    return background;
  }

  public void setBackground(@Nullable BackgroundKind kind) {
    background = kind;
  }

  /** Records that the call begins to wait for another thread. */
  public void onQueued(long nowNanos) {
    queuedAtNanos = nowNanos;
  }

  /** Ends a wait, and returns the call's queueing delay since {@code countedFromNanos}. */
  public long onDequeued(long nowNanos, long countedFromNanos) {
    delayNanos += Math.max(0, nowNanos - Math.max(queuedAtNanos, countedFromNanos));
    return delayNanos;
  }

  /**
   * Starts loading what this query will read, unless that was done before, and returns whether the
   * query should wait for it. {@code onLoaded} runs on any thread when the wait is over.
   */
  public boolean awaitsPrefetch(StateMachine machine, Runnable onLoaded) {
    if (prefetch == null && (machine.readsAreSlow() || background != null)) {
      prefetch = machine.prefetchQuery(body().toByteArray(), kind == Kind.ROLL_CALL);
      if (!prefetch.isDone()) {
        var _ = prefetch.whenComplete((_, _) -> onLoaded.run());
      }
    }
    return prefetch != null && !prefetch.isDone();
  }

  public int bytes() {
    return bytes;
  }

  public long minIndex() {
    return minIndex;
  }

  public long deadlineNanos() {
    return deadlineNanos;
  }

  /** Returns whether the call has timed out, or is a query whose client has left. */
  public boolean isExpired(long nowNanos) {
    return nowNanos - deadlineNanos >= 0 || (kind != Kind.COMMAND && channel.isClosed());
  }

  /**
   * Passes unanswered calls whose timeout has passed to {@code expired}. Returns the first deadline
   * of the remaining calls, or {@link Long#MAX_VALUE} if there are none.
   */
  public static long expire(List<ClientCall> calls, long nowNanos, Consumer<ClientCall> expired) {
    long nextNanos = Long.MAX_VALUE;
    for (ClientCall call : calls) {
      if (call.answered) {
        continue;
      }
      if (call.isExpired(nowNanos)) {
        expired.accept(call);
      } else {
        nextNanos = Math.min(nextNanos, call.deadlineNanos);
      }
    }
    return nextNanos;
  }

  /** Returns the command or query. Must not be called after {@link #takeBody}. */
  public ByteString body() {
    return Objects.requireNonNull(body);
  }

  /** Returns the command or query once, so that its memory can be freed before the reply. */
  public ByteString takeBody() {
    ByteString taken = body;
    if (taken == null) {
      throw new IllegalStateException("body of request " + id + " was taken before");
    }
    body = null;
    if (bytes > OVERHEAD_BYTES && inflight != null && !answered) {
      memoryIn(inflight).release(bytes);
      reservedBytes -= bytes;
    }
    return taken;
  }

  /** Counts this request against the limit until it is answered, or returns false if it is full. */
  public boolean tryAcquire(InflightLimit.Share limit) {
    if (!limit.tryAdd(bytes, waits())) {
      return false;
    }
    if (!memoryIn(limit).tryReserve(OVERHEAD_BYTES + bytes, internal)) {
      limit.remove(bytes);
      return false;
    }
    reservedBytes = OVERHEAD_BYTES + bytes;
    inflight = limit;
    return true;
  }

  private boolean waits() {
    return kind == Kind.STALE_QUERY && minIndex > 0;
  }

  private InflightLimit.Holder memoryIn(InflightLimit.Share limit) {
    return limit.holder(waits(), OVERHEAD_BYTES + bytes);
  }

  /** Sets fields to merge into the reply if the request succeeds. */
  public void setReplyFields(Reply fields) {
    replyFields = fields;
  }

  /** Runs this query on the state machine, which consumes the body, and returns the result. */
  public byte[] runQuery(StateMachine machine, QueryTime time) {
    byte[] query = takeBody().toByteArray();
    if (kind == Kind.ROLL_CALL) {
      if (replyFields != null && replyFields.getGroupMillis() < machine.clockMillis()) {
        // A roll call reports the group's time, which applied entries have advanced meanwhile.
        replyFields = replyFields.toBuilder().setGroupMillis(machine.clockMillis()).build();
      }
      return machine.rollCall(query);
    }
    return internal ? machine.queryOwn(query, time.nowMillis()) : machine.query(query, time);
  }

  public boolean isAnswered() {
    return answered;
  }

  /**
   * Sends the reply unless one was sent before; returns whether it was sent. A query's result is
   * replaced by an error if the channel declines it because too many replies are unread.
   */
  public boolean answer(Reply.Builder reply) {
    if (answered) {
      return false;
    }
    answered = true;
    body = null; // a list of pending calls may keep this one for longer
    if (inflight != null) {
      inflight.remove(bytes);
      memoryIn(inflight).release(reservedBytes);
    }
    if (replyFields != null && reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
      reply.mergeFrom(replyFields);
    }
    Reply built = reply.setId(id).build();
    if (kind == Kind.COMMAND || built.getResult().isEmpty()) {
      channel.reply(built);
    } else if (!channel.offer(built)) {
      channel.reply(
          ReplyOutbox.refusal(
                  Outcome.OUTCOME_NOT_APPLIED,
                  ErrorCode.ERROR_CODE_OVERLOADED,
                  "too many replies of this node are unread")
              .setId(id)
              .setTerm(built.getTerm())
              .build());
    }
    return true;
  }
}
