package dev.flotilla.raft.core;

/**
 * The data that a {@link Membership} records about one node, apart from whether it is a voter or a
 * learner.
 *
 * @param incarnation the random id of the node's replica, which the leader registers so that a
 *     replica that lost its data is detected (hazard H50 in docs/internals/hazards.md); 0 before
 *     registration, when any replica of the node is accepted as the member
 * @param address the advertised host:port of the node's gRPC server, or empty to use the configured
 *     address
 * @param promote whether the leader is to promote this learner as soon as it has caught up. Also
 *     set on a voter that has lost its data, and is being demoted to learner until it has caught up
 *     again
 * @param replaces the node to remove when this one becomes a voter, or 0 if there is none
 */
public record Member(int node, long incarnation, String address, boolean promote, int replaces) {
  public static final int MAX_NODE = 65_535;

  /** The maximum length of an address, which suffices for any host name and port. */
  public static final int MAX_ADDRESS_CHARS = 300;

  public Member {
    if (node < 1 || replaces < 0 || address.length() > MAX_ADDRESS_CHARS) {
      throw new IllegalArgumentException("no member: node " + node + ", replaces " + replaces);
    }
  }

  public static Member unregistered(int node) {
    return new Member(node, 0, "", /* promote= */ false, 0);
  }

  public boolean isRegistered() {
    return incarnation != 0;
  }

  public Member withIncarnation(long newIncarnation) {
    return new Member(node, newIncarnation, address, promote, replaces);
  }

  public Member withPromotion(int nodeReplaced) {
    return new Member(node, incarnation, address, /* promote= */ true, nodeReplaced);
  }

  /** Returns a copy without a pending promotion. */
  public Member withoutPromotion() {
    return new Member(node, incarnation, address, /* promote= */ false, 0);
  }

  boolean hasOnlyDefaults() {
    return incarnation == 0 && address.isEmpty() && !promote && replaces == 0;
  }
}
