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
 * Entries and snapshots that one state machine cannot apply because the disk is full, in order. The
 * applier's thread only. Bounded by the apply window.
 */
final class BlockedApplies {
  private static final long RETRY_NANOS = 100_000_000L;

  private final ArrayDeque<ApplierWork> queue = new ArrayDeque<>();
  private long retryNanos;

  boolean isEmpty() {
    return queue.isEmpty();
  }

  void refused(ApplierWork work, long nowNanos) {
    queue.addFirst(work);
    retryNanos = nowNanos + RETRY_NANOS;
  }

  void add(ApplierWork work) {
    queue.addLast(work);
  }

  /** Nanoseconds until the next retry; {@link Long#MAX_VALUE} when nothing is blocked. */
  long untilRetryNanos(long nowNanos) {
    return queue.isEmpty() ? Long.MAX_VALUE : Math.max(0, retryNanos - nowNanos);
  }

  ApplierWork takeFirst() {
    return queue.removeFirst();
  }

  /** The work behind the first, so that several entries can be applied in one call. */
  Deque<ApplierWork> rest() {
    return queue;
  }

  List<ApplierWork> takeAll() {
    List<ApplierWork> all = new ArrayList<>(queue);
    queue.clear();
    return all;
  }

  /**
   * Answers commands whose timeout has passed with UNKNOWN: they are committed and will be applied.
   * Returns the next deadline.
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
                          replies.undecided(
                              call,
                              ErrorCode.ERROR_CODE_TIMEOUT,
                              "committed, but no room to apply it in time")));
        }
      }
    }
    return nextNanos;
  }
}
