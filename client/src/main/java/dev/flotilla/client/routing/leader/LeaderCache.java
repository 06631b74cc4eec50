package dev.flotilla.client.routing.leader;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.proto.client.v1.Reply;
import org.jspecify.annotations.Nullable;

/**
 * The known leader of each group. A leader of a higher term replaces one of a lower term, never the
 * reverse: hints arrive late and out of order, and an old one would send requests to a deposed
 * leader.
 *
 * <p>A higher term alone, without a leader, changes nothing: its node may be a candidate that is
 * cut off from the group, while the leader of the lower term still serves.
 */
public final class LeaderCache {
  private static final int NO_LEADER = 0;

  /** The capacity is far above a cluster's group count. It bounds removed groups' entries. */
  private static final int MAX_GROUPS = 1 << 15;

  private final Cache<Integer, Leader> leaders;

  public LeaderCache() {
    // Maintenance runs on the calling thread, so that simulations stay deterministic.
    leaders = Caffeine.newBuilder().maximumSize(MAX_GROUPS).executor(Runnable::run).build();
  }

  public @Nullable Leader get(int group) {
    Leader leader = leaders.getIfPresent(group);
    return leader == null || leader.node() == NO_LEADER ? null : leader;
  }

  /** Returns the term of the newest known leader, or 0 if none is known. */
  public long term(int group) {
    Leader leader = leaders.getIfPresent(group);
    return leader == null ? 0 : leader.term();
  }

  /**
   * Stores a leader if it is newer. A term has at most one leader, so within a term only a
   * forgotten leader is replaced.
   *
   * @return whether {@link #get} now returns this leader and did not before
   */
  public boolean learn(int group, Leader reported) {
    Leader before = leaders.getIfPresent(group);
    if (reported.equals(before)) {
      return false;
    }
    Leader after =
        leaders
            .asMap()
            .merge(group, reported, (known, offered) -> replaces(offered, known) ? offered : known);
    return reported.equals(after);
  }

  private static boolean replaces(Leader offered, Leader known) {
    return offered.term() > known.term()
        || (offered.term() == known.term() && known.node() == NO_LEADER);
  }

  /**
   * Stores the leader named in a reply if its term is newer than the known one. A hint of the known
   * term is ignored: it usually names the node that has just failed.
   *
   * <p>A named leader that is not a known member is added to {@code members}, even for the known
   * term, whose leader may have been forgotten or never known.
   *
   * @return whether the leader was stored
   */
  public boolean learnHint(int group, GroupMembership members, Reply reply) {
    if (!reply.hasLeader() || reply.getLeader().getNode() == NO_LEADER) {
      return false;
    }
    LeaderHint hint = reply.getLeader();
    long known = term(group);
    if (hint.getTerm() >= known) {
      members.addHintedLeader(hint.getNode(), hint.getAddress());
    }
    return hint.getTerm() > known
        && members.has(hint.getNode())
        && learn(group, new Leader(hint.getNode(), hint.getTerm()));
  }

  /** Removes a leader that no longer answers or leads. Its term is kept. A newer leader stays. */
  public void forget(int group, Leader stale) {
    leaders
        .asMap()
        .computeIfPresent(
            group,
            (id, known) -> known.equals(stale) ? new Leader(NO_LEADER, known.term()) : known);
  }
}
