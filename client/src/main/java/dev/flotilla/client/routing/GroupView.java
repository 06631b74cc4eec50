package dev.flotilla.client.routing;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's or balancer's view of a Raft group, taken first from the configuration and then from
 * the group's nodes.
 *
 * @param leader the leader, or null if it is unknown
 * @param term the newest known term, or 0 if none is known
 * @param slots the number of slots that the group owns
 * @param members the members in ascending order of node id
 */
public record GroupView(
    int id,
    String name,
    GroupKind kind,
    @Nullable Leader leader,
    long term,
    int slots,
    List<Member> members) {

  public GroupView {
    members = members.stream().sorted(Comparator.comparingInt(Member::node)).toList();
  }

  /**
   * The name of the metadata group, which is of the kind {@code MVCC} (an etcd-style store) and
   * stores the cluster's configuration but no user data.
   */
  public static final String META = "meta";

  /** Returns whether this is the metadata group. */
  public boolean isMeta() {
    return isMeta(name, kind);
  }

  public static boolean isMeta(String name, GroupKind kind) {
    return kind == GroupKind.MVCC && name.equals(META);
  }

  /** Creates the view of a group that is known only from the configuration. */
  public GroupView(int id, String name, GroupKind kind, List<Member> members) {
    this(id, name, kind, null, 0, 0, members);
  }

  public record Leader(int node, long term) {}

  /**
   * A node that has a replica of the group.
   *
   * @param address {@code host:port} of the node's gRPC server
   * @param voter false for a learner
   */
  public record Member(int node, String address, boolean voter) {
    public Member(int node, String address) {
      this(node, address, /* voter= */ true);
    }
  }
}
