package dev.flotilla.raft.node;

import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.replica.ActiveReplicas;
import dev.flotilla.raft.replica.NodeAddresses;
import dev.flotilla.raft.replica.Replica;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tells the transport which nodes to connect to: the current and prospective members of all groups.
 * A removed member stays connected for a while, so that it learns of its removal.
 */
final class PeerSet {
  private static final long LINGER_NANOS = 10_000_000_000L;

  private final int self;
  private final NodeAddresses addresses;
  private final Transport transport;

  /** Removed members, with the time when their connection may close. */
  private final SortedMap<Integer, Long> leaving = new TreeMap<>();

  private SortedMap<Integer, String> connected = new TreeMap<>();
  private SortedMap<Integer, String> needed = new TreeMap<>();
  private Set<Integer> awaitedNodes = Set.of();
  private boolean firstRefresh = true;
  private boolean invalid;

  PeerSet(int self, NodeAddresses addresses, Transport transport) {
    this.self = self;
    this.addresses = addresses;
    this.transport = transport;
  }

  /** Makes the next refresh recompute the peers, after a replica closed or addresses changed. */
  void invalidate() {
    invalid = true;
  }

  /**
   * Updates the transport after membership changes. Called in every pass of the event loop.
   *
   * @param active the replicas that this pass has visited, and whose members may have changed
   * @param awaitedNow the nodes that an operator has asked to add to a group, whose leader adds a
   *     node only once it is connected. Only those with a known address are dialed
   */
  void refresh(
      Collection<Replica> replicas, ActiveReplicas active, Set<Integer> awaitedNow, long nowNanos) {
    active.forEach(replica -> invalid |= replica.members.takeChanged());
    boolean stale = firstRefresh || invalid || !awaitedNow.equals(awaitedNodes);
    awaitedNodes = awaitedNow;
    invalid = false;
    if (stale) {
      needed = computeNeeded(replicas);
    } else if (leaving.isEmpty()) {
      return;
    }
    SortedMap<Integer, String> next = new TreeMap<>(needed);
    connected.forEach((node, address) -> {
      if (!needed.containsKey(node)) {
        long until = leaving.computeIfAbsent(node, left -> nowNanos + LINGER_NANOS);
        if (nowNanos - until < 0) {
          next.put(node, address);
        }
      }
    });
    leaving.keySet().removeIf(node -> needed.containsKey(node) || !next.containsKey(node));
    if (firstRefresh || !next.equals(connected)) {
      firstRefresh = false;
      connected = next;
      transport.connect(new TreeMap<>(next));
    }
  }

  /** Returns the other members of all groups, and the nodes that are about to be added. */
  Set<Integer> nodes() {
    return needed.keySet();
  }

  /** Returns the addresses of the replicas' contacts. A non-member needs every known node. */
  private SortedMap<Integer, String> computeNeeded(Collection<Replica> replicas) {
    SortedMap<Integer, String> nodes = new TreeMap<>();
    for (Replica replica : replicas) {
      for (Map.Entry<Integer, Member> contact : replica.members.contacts().entrySet()) {
        nodes.merge(
            contact.getKey(),
            addresses.resolve(contact.getKey(), contact.getValue().address()),
            (one, other) -> one.isEmpty() ? other : one);
      }
      if (!replica.isMember()) {
        addresses.all().forEach(nodes::putIfAbsent);
      }
    }
    for (int node : awaitedNodes) {
      String address = addresses.resolve(node, "");
      if (!address.isEmpty()) {
        nodes.putIfAbsent(node, address);
      }
    }
    nodes.remove(self);
    return nodes;
  }
}
