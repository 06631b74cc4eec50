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

  /** The name of the metadata group, an {@code MVCC} group that stores no user data. */
  public static final String META = "meta";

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

  /** A node that has a replica of the group, with the {@code host:port} of its gRPC server. */
  public record Member(int node, String address, boolean voter) {
    public Member(int node, String address) {
      this(node, address, /* voter= */ true);
    }
  }
}
