package dev.flotilla.client.routing.leader;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds a group's leader in rounds, each of which sends a linearizable read to all members
 * concurrently. Only a leader with a quorum can answer the read, so an answer is proof. Other
 * members reply with a hint, the leader as they know it, which may be outdated. After a round
 * without a result, former members are queried too.
 *
 * <p>At most one round per group runs at a time, however many requests wait for it. The pause
 * between rounds grows while they find no leader. Rounds run only on demand.
 */
public final class LeaderFinder {
  /**
   * The query sent to each member. Any key works: an answer proves leadership even if the group
   * does not own the key's slot.
   */
  private static final ByteString PROBE =
      Query.newBuilder()
          .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8("?")))
          .build()
          .toByteString();

  private static final long MIN_SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long ROUND_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int REPLY_TIMEOUT_MILLIS = 1_000;

  /**
   * The number of failed rounds after which the group counts as unreachable. A group in another
   * data center gets extra rounds, to allow for the round trip. Its rounds are not made longer,
   * because a round with an unresponsive member lasts until its timeout, and a newly elected leader
   * is found only by the next round.
   */
  private static final int UNREACHABLE_ROUNDS = 4;

  private final int group;
  private final GroupMembership members;

  /** The round-trip time to the farthest member, or 0 within one site (data center). */
  private final WanRtt wanRtt;

  private final LeaderCache leaders;
  private final NodeConnections nodes;
  private final RouterEnvironment environment;
  private final Runnable onUnreachable;

  /** Why the last round found no leader, or empty for an ordinary cause such as an election. */
  private volatile String failureCause = "";

  private volatile String refusal = "";
  private volatile boolean termRegressed;

  // Guarded by this.
  private @Nullable Round round;
  private long lastStartNanos;
  private int failedRounds;

  public LeaderFinder(
      int group,
      GroupMembership members,
      WanRtt wanRtt,
      LeaderCache leaders,
      NodeConnections nodes,
      RouterEnvironment environment,
      Runnable onUnreachable) {
    this.group = group;
    this.members = members;
    this.wanRtt = wanRtt;
    this.leaders = leaders;
    this.nodes = nodes;
    this.environment = environment;
    this.onUnreachable = onUnreachable;
    this.lastStartNanos = environment.ticker().nanoTime() - MAX_SPACING_NANOS;
  }

  /**
   * Calls back when the current round ends, or a new one if none runs; a leader that answered is
   * then in the cache. That happens within two pauses and one round timeout, on any thread,
   * possibly the calling one.
   */
  public void find(Runnable onEnd) {
    Round newRound;
    long delayNanos;
    synchronized (this) {
      if (round != null) {
        round.waiting.add(onEnd);
        return;
      }
      newRound = new Round();
      newRound.waiting.add(onEnd);
      round = newRound;
      delayNanos = Math.max(0, lastStartNanos + pauseNanos() - environment.ticker().nanoTime());
    }
    if (delayNanos == 0) {
      newRound.start();
    } else {
      environment.timer().after(delayNanos, newRound::start);
    }
  }

  public String failureCause() {
    return failureCause;
  }

  /** Returns why all members that the last round reached refused this client, or else nothing. */
  public String refusal() {
    return refusal;
  }

  /** The pause has jitter, so that balancers that lost one leader do not query in lockstep. */
  private long pauseNanos() {
    return Backoff.jittered(
        MIN_SPACING_NANOS, MAX_SPACING_NANOS, failedRounds, environment.random());
  }

  private final class Round {
    // Guarded by the finder.
    final List<Runnable> waiting = new ArrayList<>();
    private int unanswered;
    private boolean anyReached;
    private String refused = "";
    private volatile long termAtStart;

    void start() {
      termAtStart = leaders.term(group);
      List<GroupView.Member> targets;
      synchronized (LeaderFinder.this) {
        lastStartNanos = environment.ticker().nanoTime();
        targets = failedRounds == 0 ? members.members() : members.allKnown();
        unanswered = targets.size();
      }
      environment.timer().after(ROUND_TIMEOUT_NANOS, () -> end(/* found= */ false));
      // Replies are accepted after the end of their round too: under load even the leader may
      // answer later than that, and would otherwise never be found.
      for (GroupView.Member member : targets) {
        nodes
            .to(member.node())
            .query(
                group,
                PROBE,
                ReadConsistency.READ_CONSISTENCY_LINEARIZABLE,
                0,
                /* background= */ null,
                REPLY_TIMEOUT_MILLIS,
                reply -> onReply(member, reply));
      }
    }

    private void onReply(GroupView.Member member, Reply reply) {
      if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
        if (reply.getTerm() < termAtStart) {
          // A quorum has just confirmed a leader of a lower term than was known before the round.
          // Raft rules that out, unless the cluster was recreated or restored.
          failureCause =
              ("its term went back from %d to %d, so the cluster was created anew or restored from"
                      + " a copy; connect again, or restart the balancer")
                  .formatted(termAtStart, reply.getTerm());
          termRegressed = true;
          end(/* found= */ false);
          return;
        }
        failureCause = "";
        refusal = "";
        termRegressed = false;
        Leader leader = new Leader(member.node(), reply.getTerm());
        // The leader may be missing in the known membership.
        members.addHintedLeader(member.node(), member.address());
        leaders.learn(group, leader);
        if (leader.equals(leaders.get(group))) {
          onLeaderFound();
          return;
        }
      } else {
        // A hint of a newer term directs requests to that node, but does not end the round.
        leaders.learnHint(group, members, reply);
      }
      boolean last;
      synchronized (LeaderFinder.this) {
        last = --unanswered == 0;
        if (reply.getError() == ErrorCode.ERROR_CODE_UNAUTHENTICATED) {
          refused = reply.getMessage();
        } else {
          anyReached |= reply.getError() != ErrorCode.ERROR_CODE_UNAVAILABLE;
        }
        if (last) {
          refusal = anyReached ? "" : refused;
        }
        if (last && !termRegressed) {
          failureCause = anyReached ? "" : reply.getMessage();
        }
      }
      if (last) {
        end(/* found= */ false);
      }
    }

    /**
     * Ends the round successfully. A reply from another site may arrive after its round has timed
     * out, and then ends the current round instead.
     */
    private void onLeaderFound() {
      Round current = this;
      if (wanRtt.nanos(environment.ticker().nanoTime()) > 0) {
        synchronized (LeaderFinder.this) {
          current = round == null ? this : round;
          failedRounds = 0;
        }
      }
      current.end(/* found= */ true);
    }

    private void end(boolean found) {
      long roundsInTransit =
          2 * wanRtt.nanos(environment.ticker().nanoTime()) / ROUND_TIMEOUT_NANOS;
      boolean unreachable;
      synchronized (LeaderFinder.this) {
        if (round != this) {
          return;
        }
        round = null;
        failedRounds = found ? 0 : failedRounds + 1;
        unreachable = failedRounds >= UNREACHABLE_ROUNDS + roundsInTransit;
      }
      if (unreachable) {
        onUnreachable.run();
      }
      // The list no longer changes: the finder has dropped this round.
      waiting.forEach(Runnable::run);
    }
  }
}
