package dev.flotilla.raft.apply;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.PendingProposals;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The queue of entries and snapshots that one state machine cannot apply because the disk is full.
 * The queue is bounded, because the node limits how many entries are submitted but not yet applied.
 * Confined to the thread that runs the state machine.
 */
final class BlockedApplies {
  private static final long RETRY_NANOS = 100_000_000L;

  private final ArrayDeque<ApplierWork> queue = new ArrayDeque<>();
  private long retryNanos;

  boolean isEmpty() {
    return queue.isEmpty();
  }

  void retryLater(ApplierWork work, long nowNanos) {
    queue.addFirst(work);
    retryNanos = nowNanos + RETRY_NANOS;
  }

  void add(ApplierWork work) {
    queue.addLast(work);
  }

  /** Returns the nanoseconds until the next retry, or {@link Long#MAX_VALUE} without one. */
  long untilRetryNanos(long nowNanos) {
    return queue.isEmpty() ? Long.MAX_VALUE : Math.max(0, retryNanos - nowNanos);
  }

  ApplierWork takeFirst() {
    return queue.removeFirst();
  }

  /** Returns the live queue of remaining work, so that one call can apply several entries. */
  Deque<ApplierWork> remaining() {
    return queue;
  }

  List<ApplierWork> takeAll() {
    List<ApplierWork> all = new ArrayList<>(queue);
    queue.clear();
    return all;
  }

  /**
   * Replies to timed-out commands with the outcome UNKNOWN, because they are committed and will
   * still be applied. Returns the next deadline.
   */
  long expire(long nowNanos, ReplyOutbox replies) {
    long nextNanos = Long.MAX_VALUE;
    for (ApplierWork work : queue) {
      if (work instanceof ApplierWork.Apply apply) {
        for (PendingProposals.Proposal proposal : apply.proposals()) {
          nextNanos =
              Math.min(
                  nextNanos,
                  ClientCall.expire(
                      proposal.calls(),
                      nowNanos,
                      call ->
                          replies.failInDoubt(
                              call,
                              ErrorCode.ERROR_CODE_TIMEOUT,
                              "committed, but no room to apply it in time")));
        }
      }
    }
    return nextNanos;
  }
}
