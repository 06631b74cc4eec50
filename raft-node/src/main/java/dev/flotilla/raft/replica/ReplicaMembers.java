package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.RaftCore;
import java.util.SortedMap;

/** The members of one replica's group. The loop's thread only. */
public final class ReplicaMembers {
  private final NodeAddresses addresses;
  private final RaftCore core;
  private boolean membersChanged = true;

  /** Index of the newest membership until it is applied; 0 for none. */
  private long newIndex;

  ReplicaMembers(NodeAddresses addresses, RaftCore core) {
    this.addresses = addresses;
    this.core = core;
  }

  /** A new membership, at {@code index}, is in force. */
  void changed(long index) {
    membersChanged = true;
    newIndex = index;
  }

  /** Once a membership is applied, and so committed, earlier ones no longer matter. */
  void applied(long index) {
    if (newIndex != 0 && index >= newIndex) {
      newIndex = 0;
      membersChanged = true;
    }
  }

  /** Whether {@link #contacts} may have changed since the last call. */
  public boolean takeChanged() {
    boolean changed = membersChanged;
    membersChanged = false;
    return changed;
  }

  /** A node's advertised address; empty when unknown. */
  String addressOf(int node) {
    Member member = core.contacts().get(node);
    return addresses.of(node, member == null ? "" : member.address());
  }

  /** All nodes that this group needs connections to, this one included. */
  public SortedMap<Integer, Member> contacts() {
    return core.contacts();
  }
}
