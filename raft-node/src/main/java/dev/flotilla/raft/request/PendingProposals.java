package dev.flotilla.raft.request;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The client commands that this leader has proposed and whose outcome is not yet known, by log
 * index.
 *
 * <p>Invariant: {@code accepted} ascends by index, because a leader only appends.
 */
public final class PendingProposals {

  /** The commands of one log entry, in the order of its payload. */
  public record Proposal(
      long index, long term, List<ClientCall> calls, long proposedNanos, long stampMillis) {}

  private record Submitted(List<ClientCall> calls, long submittedNanos, long stampMillis) {}

  /** The proposals passed to the Raft core, which accepts or refuses each synchronously. */
  private final Map<Long, Submitted> submitted = new LinkedHashMap<>();

  private final ArrayDeque<Proposal> accepted = new ArrayDeque<>();

  /** A lower bound on the deadlines of the pending commands. */
  private long nextDeadlineNanos = Long.MAX_VALUE;

  public void add(long proposalId, List<ClientCall> calls, long nowNanos, long stampMillis) {
    submitted.put(proposalId, new Submitted(calls, nowNanos, stampMillis));
  }

  public void accept(long proposalId, long index, long term) {
    Submitted proposal = submitted.remove(proposalId);
    if (proposal == null) {
      return;
    }
    accepted.add(
        new Proposal(
            index, term, proposal.calls(), proposal.submittedNanos(), proposal.stampMillis()));
    for (ClientCall call : proposal.calls()) {
      nextDeadlineNanos = Math.min(nextDeadlineNanos, call.deadlineNanos());
    }
  }

  /** Removes a refused proposal; returns its commands. */
  public List<ClientCall> refuse(long proposalId) {
    Submitted proposal = submitted.remove(proposalId);
    return proposal == null ? List.of() : proposal.calls();
  }

  /** Removes and returns a committed entry's proposal, or null if another node proposed it. */
  public @Nullable Proposal takeAt(long index, long term) {
    Proposal head = accepted.peek();
    if (head == null || head.index() != index || head.term() != term) {
      return null;
    }
    return accepted.remove();
  }

  /** Removes proposals after {@code index} and those never accepted; returns their commands. */
  public List<ClientCall> takeAfter(long index) {
    List<ClientCall> taken = new ArrayList<>();
    for (Iterator<Proposal> all = accepted.iterator(); all.hasNext(); ) {
      Proposal proposal = all.next();
      if (proposal.index() > index) {
        taken.addAll(proposal.calls());
        all.remove();
      }
    }
    submitted.values().forEach(proposal -> taken.addAll(proposal.calls()));
    submitted.clear();
    return taken;
  }

  /** Returns the timestamp of the oldest proposal, or {@link Long#MAX_VALUE} if there is none. */
  public long oldestStampMillis() {
    return accepted.isEmpty() ? Long.MAX_VALUE : accepted.getFirst().stampMillis();
  }

  public long nextDeadlineNanos() {
    return nextDeadlineNanos;
  }

  /**
   * Passes commands whose timeout has passed to {@code expired}. Their proposals stay, because the
   * entries may still commit.
   */
  public void expire(long nowNanos, Consumer<ClientCall> expired) {
    if (nowNanos < nextDeadlineNanos) {
      return;
    }
    nextDeadlineNanos = Long.MAX_VALUE;
    for (Proposal proposal : accepted) {
      nextDeadlineNanos =
          Math.min(nextDeadlineNanos, ClientCall.expire(proposal.calls(), nowNanos, expired));
    }
  }

  public boolean isEmpty() {
    return submitted.isEmpty() && accepted.isEmpty();
  }
}
