package dev.flotilla.client.routing.leader;

import dev.flotilla.client.routing.GroupView.Member;
import dev.flotilla.proto.client.v1.Members;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The known members of one group: first those of the configuration, then the newest membership
 * reported by any replica. Memberships are ordered by log position, term first. So a membership
 * that a deposed leader proposed but never committed, even at a high index, is replaced by those of
 * its successors. During a change, replicas report both the old and the new voters, so the known
 * members always include a majority of the group.
 *
 * <p>A configured address takes precedence over a reported one, which may be outdated or reachable
 * only by other members.
 *
 * <p>The last node that a redirect named as leader (the hinted leader) is kept too, if it is not a
 * known member.
 *
 * <p>Thread-safe.
 */
public final class GroupMembership {
  /** The size above which a reported membership is ignored. */
  public static final int MAX_MEMBERS = 64;

  private static final Pattern ADDRESS = Pattern.compile("\\S{1,255}:[1-9][0-9]{0,4}");

  private volatile List<Member> configured;
  private final Runnable onChange;
  private volatile State state;

  private record State(
      List<Member> members, long term, long index, @Nullable Member hintedLeader) {}

  /** {@code onChange} runs after each change of {@link #allKnown}, on the thread that caused it. */
  public GroupMembership(List<Member> configured, Runnable onChange) {
    if (configured.isEmpty()) {
      throw new IllegalArgumentException("a group has members");
    }
    this.configured = List.copyOf(configured);
    this.onChange = onChange;
    this.state = new State(this.configured, 0, -1, null);
  }

  /** Creates the membership of an unconfigured group. Later reports may change its addresses. */
  public static GroupMembership reported(List<Member> initial, Runnable onChange) {
    GroupMembership membership = new GroupMembership(initial, onChange);
    membership.configured = List.of();
    return membership;
  }

  /**
   * Adopts the addresses of a new configuration, but keeps the membership, because the
   * configuration may be older. Does not call {@code onChange}.
   */
  public synchronized void reconfigure(List<Member> members) {
    configured = List.copyOf(members);
    State current = state;
    List<Member> moved =
        current.members.stream()
            .map(old -> new Member(old.node(), addressOf(old.node(), old.address()), old.voter()))
            .toList();
    state = new State(moved, current.term, current.index, current.hintedLeader);
  }

  /** Returns the members and the hinted leader, ascending by id. */
  public List<Member> members() {
    State current = state;
    if (current.hintedLeader == null) {
      return current.members;
    }
    List<Member> all = new ArrayList<>(current.members);
    all.add(current.hintedLeader);
    all.sort(Comparator.comparingInt(Member::node));
    return all;
  }

  /**
   * Returns the members and those of the configuration, which may be former members. Used when no
   * member answers: a former member knows at least the change that removed it.
   */
  public List<Member> allKnown() {
    Map<Integer, Member> all = new TreeMap<>();
    configured.forEach(member -> all.put(member.node(), member));
    members().forEach(member -> all.put(member.node(), member));
    return List.copyOf(all.values());
  }

  /** Returns whether requests for the group may be sent to the node. */
  public boolean has(int node) {
    State current = state;
    for (Member member : current.members) {
      if (member.node() == node) {
        return true;
      }
    }
    return current.hintedLeader != null && current.hintedLeader.node() == node;
  }

  /** Adopts a membership unless it is older. An equal version may carry new addresses. */
  public void learn(Members reported) {
    synchronized (this) {
      State current = state;
      if (isOlder(reported, current)) {
        return;
      }
      List<Member> members = members(reported);
      boolean known =
          reported.getTerm() == current.term
              && reported.getIndex() == current.index
              && members.equals(current.members);
      if (members.isEmpty() || known) {
        return;
      }
      // Drops the hinted leader: it is a member now, or the hint was wrong.
      state = new State(members, reported.getTerm(), reported.getIndex(), null);
      if (members.equals(current.members) && current.hintedLeader == null) {
        return;
      }
    }
    onChange.run();
  }

  private static boolean isOlder(Members reported, State current) {
    return reported.getTerm() < current.term
        || (reported.getTerm() == current.term && reported.getIndex() < current.index);
  }

  /** Omits the members without a known address. Returns an empty list if the report is invalid. */
  private List<Member> members(Members reported) {
    if (reported.getMembersCount() > MAX_MEMBERS) {
      return List.of();
    }
    Map<Integer, Member> members = new TreeMap<>();
    for (dev.flotilla.proto.client.v1.Member member : reported.getMembersList()) {
      String address = addressOf(member.getNode(), member.getAddress());
      if (member.getNode() > 0 && !address.isEmpty()) {
        members.put(member.getNode(), new Member(member.getNode(), address, member.getVoter()));
      }
    }
    return List.copyOf(members.values());
  }

  private String addressOf(int node, String reported) {
    String configuredAddress = addressIn(configured, node);
    if (!configuredAddress.isEmpty()) {
      return configuredAddress;
    }
    return isAddress(reported) ? reported : addressIn(members(), node);
  }

  private static String addressIn(List<Member> members, int node) {
    for (Member member : members) {
      if (member.node() == node) {
        return member.address();
      }
    }
    return "";
  }

  /** Checks the syntax roughly. The address is fully validated on connecting. */
  private static boolean isAddress(String text) {
    return ADDRESS.matcher(text).matches();
  }

  /** Replaces the hinted leader that is not a known member. The address is empty if unknown. */
  public void addHintedLeader(int node, String address) {
    synchronized (this) {
      State current = state;
      String resolved = addressOf(node, address);
      if (has(node) || node < 1 || resolved.isEmpty()) {
        return;
      }
      state =
          new State(
              current.members,
              current.term,
              current.index,
              new Member(node, resolved, /* voter= */ true));
    }
    onChange.run();
  }
}
