package dev.flotilla.server.node;

import dev.flotilla.control.restart.ReplicaLag;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/**
 * Keeps a node from being ready until its replicas have caught up, by the rule of {@code flotilla
 * restart}. Only the leaders know that, so they are asked. A replica that has caught up once is not
 * asked about again, so that a burst of writes makes no node unready. Thread-safe.
 */
final class CatchUpCheck {
  private final IntFunction<CompletableFuture<Optional<NodeStatus>>> statusOf;
  private final Set<Integer> caughtUp = ConcurrentHashMap.newKeySet();

  /**
   * @param statusOf asks a node, and completes in bounded time
   */
  CatchUpCheck(IntFunction<CompletableFuture<Optional<NodeStatus>>> statusOf) {
    this.statusOf = statusOf;
  }

  /** For a replica that has lost its leader or its vote, and may fall behind. */
  void forget(int group) {
    caughtUp.remove(group);
  }

  /**
   * The name of a group in which the node has not caught up yet.
   *
   * @param own every replica in it knows a leader
   */
  Optional<String> groupBehind(NodeStatus own) {
    List<ReplicaStatus> open =
        own.getReplicasList().stream().filter(it -> !caughtUp.contains(it.getGroup())).toList();
    Map<Integer, CompletableFuture<Optional<NodeStatus>>> leaders = new HashMap<>();
    for (ReplicaStatus replica : open) {
      if (replica.getRole() != Role.ROLE_LEADER) {
        var _ = leaders.computeIfAbsent(replica.getLeader(), statusOf::apply);
      }
    }
    for (ReplicaStatus replica : open) {
      var asked = leaders.get(replica.getLeader());
      if (asked == null
          || asked.join().stream()
              .flatMap(status -> status.getReplicasList().stream())
              .filter(leader -> leader.getGroup() == replica.getGroup())
              .anyMatch(leader -> ReplicaLag.isCaughtUp(own.getNode(), replica, leader))) {
        caughtUp.add(replica.getGroup());
      }
    }
    return open.stream()
        .filter(replica -> !caughtUp.contains(replica.getGroup()))
        .map(ReplicaStatus::getGroupName)
        .findFirst();
  }
}
