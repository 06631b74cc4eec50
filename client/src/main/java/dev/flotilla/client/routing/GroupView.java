package dev.flotilla.client.routing;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What is known of a group, from the configuration and then from its nodes.
 *
 * @param leader null = unknown
 * @param term the newest known, 0 = none
 * @param slots how many it owns
 * @param members ascending by id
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

  /** The name of the control-plane group, of the kind {@code MVCC}. It holds no user data. */
  public static final String META = "meta";

  /** Whether this is the control plane's own group. */
  public boolean isMeta() {
    return isMeta(name, kind);
  }

  public static boolean isMeta(String name, GroupKind kind) {
    return kind == GroupKind.MVCC && name.equals(META);
  }

  /** A group known from configuration only. */
  public GroupView(int id, String name, GroupKind kind, List<Member> members) {
    this(id, name, kind, null, 0, 0, members);
  }

  public record Leader(int node, long term) {}

  /**
   * @param address {@code host:port} of the node's gRPC server
   * @param voter false for a learner
   */
  public record Member(int node, String address, boolean voter) {
    public Member(int node, String address) {
      this(node, address, true);
    }
  }
}
