package dev.flotilla.raft.apply;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Answers queries for an {@link Applier}, on its thread. A query may have to wait for a log entry,
 * or for its records to be loaded from the disk. Later work overtakes it meanwhile, which is
 * correct because a read may see any state from its index on.
 */
final class QueryRunner {
  /** Limits how long a waiting query stays after its client has left. */
  private static final long MAX_WAIT_NANOS = 1_000_000_000L;

  private final Clock clock;
  private final ReplyOutbox replies;
  private final ApplyTimes times;
  private final Runnable wakeUp;
  private final BiConsumer<StateMachineHandle, Throwable> onFailure;

  QueryRunner(
      Clock clock,
      ReplyOutbox replies,
      ApplyTimes times,
      Runnable wakeUp,
      BiConsumer<StateMachineHandle, Throwable> onFailure) {
    this.clock = clock;
    this.replies = replies;
    this.times = times;
    this.wakeUp = wakeUp;
    this.onFailure = onFailure;
  }

  static Reply.Builder result(byte[] result, long term, long index) {
    return Reply.newBuilder()
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setResult(UnsafeByteOperations.unsafeWrap(result))
        .setTerm(term)
        .setIndex(index);
  }

  void run(StateMachineHandle handle, ApplierWork.Query query) {
    handle.queriedNanos = clock.nanoTime();
    times.onDequeued(query.calls().getFirst(), handle.queriedNanos);
    if (handle.failure != null) {
      refuse(query.calls());
    } else if (handle.machine.applied().index() < query.minIndex()) {
      handle.waiting.add(query);
    } else {
      answer(handle, query);
    }
  }

  private void answer(StateMachineHandle handle, ApplierWork.Query query) {
    long nowNanos = clock.nanoTime();
    try {
      long index = Math.max(query.minIndex(), handle.machine.applied().index());
      List<ClientCall> loading = new ArrayList<>(0);
      int answered = 0;
      for (ClientCall call : query.calls()) {
        if (call.isAnswered()) {
          continue;
        }
        if (call.isExpired(nowNanos)) {
          replyTimeout(call);
          continue;
        }
        if (call.awaitsPrefetch(handle.machine, wakeUp)) {
          loading.add(call);
          continue;
        }
        byte[] result = execute(handle, call, query.time());
        if (query.leaseEndNanos() != Long.MAX_VALUE && clock.nanoTime() >= query.leaseEndNanos()) {
          // The leader's read lease ended during the read, so another leader may have committed
          // newer writes (hazard H5).
          replies.notApplied(call, ErrorCode.ERROR_CODE_NOT_LEADER, "the leader's lease ran out");
          continue;
        }
        replies.answer(call, result(result, query.term(), index));
        answered++;
      }
      handle.metrics.reads.addAndGet(answered);
      if (!loading.isEmpty()) {
        handle.loading.add(query.withCalls(loading));
      }
    } catch (Throwable e) {
      onFailure.accept(handle, e);
      refuse(query.calls());
    }
  }

  private byte[] execute(StateMachineHandle handle, ClientCall call, QueryTime time) {
    BackgroundKind background = call.background();
    if (background == null) {
      return call.runQuery(handle.machine, time);
    }
    long startedNanos = clock.nanoTime();
    byte[] result = call.runQuery(handle.machine, time);
    times.budget().recordStep(background, clock.nanoTime() - startedNanos, result.length);
    return result;
  }

  /** Answers the queries whose index has been applied. */
  void answerWaiting(StateMachineHandle handle) {
    for (Iterator<ApplierWork.Query> all = handle.waiting.iterator(); all.hasNext(); ) {
      ApplierWork.Query query = all.next();
      if (handle.failure == null && handle.machine.applied().index() >= query.minIndex()) {
        all.remove();
        answer(handle, query);
        if (handle.failure != null) {
          // The failure has cleared the queue that this loop iterates over.
          return;
        }
      }
    }
  }

  /** Answers the queries whose records have been loaded. */
  void answerLoaded(StateMachineHandle handle) {
    for (int left = handle.loading.size(); left > 0 && handle.failure == null; left--) {
      answer(handle, handle.loading.remove());
    }
  }

  /** Fails the queries that have timed out, and returns when to call again. */
  long expire(StateMachineHandle handle, long nowNanos) {
    long nextNanos = Math.min(expire(handle.waiting, nowNanos), expire(handle.loading, nowNanos));
    return nextNanos == Long.MAX_VALUE ? nextNanos : Math.min(nextNanos, nowNanos + MAX_WAIT_NANOS);
  }

  private long expire(ArrayDeque<ApplierWork.Query> queries, long nowNanos) {
    long nextNanos = Long.MAX_VALUE;
    for (Iterator<ApplierWork.Query> all = queries.iterator(); all.hasNext(); ) {
      long deadline = ClientCall.expire(all.next().calls(), nowNanos, this::replyTimeout);
      nextNanos = Math.min(nextNanos, deadline);
      if (deadline == Long.MAX_VALUE) {
        all.remove();
      }
    }
    return nextNanos;
  }

  private void replyTimeout(ClientCall query) {
    replies.notApplied(query, ErrorCode.ERROR_CODE_TIMEOUT, "the query waited too long");
  }

  /** Fails the calls. A command's outcome is reported as unknown ("in doubt"). */
  void refuse(List<ClientCall> calls) {
    for (ClientCall call : calls) {
      replies.failInDoubt(
          call, ErrorCode.ERROR_CODE_REPLICA_FAILED, "the state machine of this replica failed");
    }
  }
}
