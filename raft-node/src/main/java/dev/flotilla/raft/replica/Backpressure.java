package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.request.ClientCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Holds a leader's new commands back while its group cannot apply the committed ones. A command
 * that is held back can still be dropped at its deadline, whereas a committed one must run.
 *
 * <p>A replica <i>lags</i> if an entry has been committed for {@link #LAG_NANOS} and is not
 * applied. A lagging leader holds commands until it has caught up, because they could not be
 * answered earlier anyway. If most voters lag, it only delays them, because a follower that has
 * just returned may lag for minutes, and the group must stay available.
 *
 * <p>A delay does not slow an open loop, and a minority causes none. So each follower also bounds
 * its own backlog, by {@linkplain #ignores ignoring appends}.
 */
final class Backpressure {
  static final long LAG_NANOS = 100_000_000L;
  private static final long POLL_NANOS = 5_000_000L;

  /** A follower's unapplied entries may take the limit of the node's log divided by this. */
  private static final int BACKLOG_DIVISOR = 4;

  /** The time without a commit after which a follower that is behind assumes that it is needed. */
  private static final long STANDSTILL_NANOS = 1_000_000_000L;

  private final ReplicaContext context;
  private final int group;
  private final Supplier<Set<Integer>> voters;

  /** In arrival order. The node's limit on in-flight requests bounds their number. */
  private List<ClientCall> held = new ArrayList<>();

  private long heldSinceNanos;
  private long nextPollNanos;

  /** A committed entry that is not applied yet, or 0, and when it was known to be committed. */
  private long awaitedIndex;

  private long awaitedSinceNanos;

  /** Whether the previously awaited entry was late, in which case the next one will be too. */
  private boolean wasLate;

  /** The leader's commit index in the last append, and when it first appeared. */
  private long leaderCommitIndex;

  private long leaderCommitNanos;

  /** The unapplied bytes above which appends are ignored. */
  private long allowedBytes;

  Backpressure(ReplicaContext context, int group, Supplier<Set<Integer>> voters) {
    this.context = context;
    this.group = group;
    this.voters = voters;
  }

  void onProgress(long appliedIndex, long committedIndex) {
    if (appliedIndex >= awaitedIndex) {
      wasLate = awaitedIndex != 0 && context.nowNanos - awaitedSinceNanos >= LAG_NANOS;
      awaitedIndex = appliedIndex < committedIndex ? committedIndex : 0;
      awaitedSinceNanos = context.nowNanos;
    }
    context.peers.setLagging(group, lags());
  }

  private boolean lags() {
    return awaitedIndex != 0 && (wasLate || context.nowNanos - awaitedSinceNanos >= LAG_NANOS);
  }

  /**
   * Returns whether a follower ignores an append because its backlog is full. To a leader of any
   * release the append is lost, so it sends the entries again, or a snapshot. The backlog shrinks
   * without further messages, because only a replica with committed entries to apply can lag.
   *
   * <p>Entries up to the first of the leader's term are accepted, because a new leader serves no
   * reads until that one is committed. A follower that must catch up before the group can commit
   * again takes all it lacks. Its limit then falls with its backlog, so that writes go on
   * meanwhile.
   */
  boolean ignores(AppendEntries append, long unappliedBytes) {
    if (append.commitIndex() != leaderCommitIndex) {
      leaderCommitIndex = append.commitIndex();
      leaderCommitNanos = context.nowNanos;
    }
    boolean isNeeded =
        append.prevIndex() < leaderCommitIndex
            && context.nowNanos - leaderCommitNanos >= STANDSTILL_NANOS;
    long maxBytes = context.options.limits().maxWalBytes();
    long usualBytes = maxBytes / BACKLOG_DIVISOR;
    allowedBytes =
        Math.min(
            unappliedBytes + usualBytes, isNeeded ? maxBytes : Math.max(usualBytes, allowedBytes));
    return unappliedBytes > allowedBytes && lags() && append.prevTerm() == append.term();
  }

  private boolean mostVotersLag() {
    if (!context.anyPeerLags(group)) {
      return false;
    }
    Set<Integer> all = voters.get();
    long lagging =
        all.stream().filter(node -> context.reportOf(node).laggingGroups().contains(group)).count();
    return 2 * lagging >= all.size();
  }

  /** Returns whether the command must wait, in which case {@link #release} passes it on later. */
  boolean holds(ClientCall command) {
    if (held.isEmpty()) {
      if (!lags() && !mostVotersLag()) {
        return false;
      }
      heldSinceNanos = context.nowNanos;
      nextPollNanos = context.nowNanos + POLL_NANOS;
    }
    held.add(command);
    return true;
  }

  /** Passes on the commands that need not wait any longer, and returns whether there were any. */
  boolean release(boolean mayHold, Consumer<ClientCall> next) {
    if (held.isEmpty() || (mayHold && context.nowNanos - nextPollNanos < 0)) {
      return false;
    }
    nextPollNanos = context.nowNanos + POLL_NANOS;
    boolean keepsHolding =
        mayHold && (lags() || (context.nowNanos - heldSinceNanos < LAG_NANOS && mostVotersLag()));
    List<ClientCall> waiting = held;
    held = new ArrayList<>();
    for (ClientCall call : waiting) {
      if (keepsHolding && !call.isExpired(context.nowNanos)) {
        held.add(call);
      } else {
        next.accept(call);
      }
    }
    return held.size() < waiting.size();
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  long nextDeadlineNanos() {
    return held.isEmpty() ? Long.MAX_VALUE : nextPollNanos;
  }
}
