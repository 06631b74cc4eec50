package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.RaftCore;
import java.util.SortedMap;

/**
 * Tracks the members of one replica's group, so that the node knows which peers to stay connected
 * to. Confined to the node's event loop thread.
 */
public final class ReplicaMembers {
  private final NodeAddresses addresses;
  private final RaftCore core;
  private boolean membersChanged = true;

  /** The index of the newest membership if it is not yet applied, and otherwise 0. */
  private long pendingIndex;

  ReplicaMembers(NodeAddresses addresses, RaftCore core) {
    this.addresses = addresses;
    this.core = core;
  }

  void onChanged(long index) {
    membersChanged = true;
    pendingIndex = index;
  }

  /**
   * Records the applied index. Once a membership is applied, and thus committed, the members of
   * earlier ones no longer need connections.
   */
  void onApplied(long index) {
    if (pendingIndex != 0 && index >= pendingIndex) {
      pendingIndex = 0;
      membersChanged = true;
    }
  }

  /** Returns whether {@link #contacts} may have changed since the last call. */
  public boolean takeChanged() {
    boolean changed = membersChanged;
    membersChanged = false;
    return changed;
  }

  /** Returns a node's advertised address, or empty if unknown. */
  String addressOf(int node) {
    Member member = core.contacts().get(node);
    return addresses.resolve(node, member == null ? "" : member.address());
  }

  /** Returns all nodes that this group needs connections to, this one included. */
  public SortedMap<Integer, Member> contacts() {
    return core.contacts();
  }
}
