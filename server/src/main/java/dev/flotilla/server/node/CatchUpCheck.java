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
 * The part of a node's readiness check that waits for its replicas to catch up, using the same
 * criterion ({@link ReplicaLag}) as {@code flotilla restart}. The check queries the leaders,
 * because only they know a follower's lag. A replica that has caught up is not checked again, so
 * that a burst of writes does not make the node unready. This class is thread-safe.
 */
final class CatchUpCheck {
  private final IntFunction<CompletableFuture<Optional<NodeStatus>>> statusOf;
  private final Set<Integer> caughtUp = ConcurrentHashMap.newKeySet();

  /** Creates a check. {@code statusOf} fetches a node's status, and must take bounded time. */
  CatchUpCheck(IntFunction<CompletableFuture<Optional<NodeStatus>>> statusOf) {
    this.statusOf = statusOf;
  }

  /**
   * Requires the group's replica to catch up again. Called when the replica has lost its leader or
   * is no longer a voter, and so may fall behind.
   */
  void reset(int group) {
    caughtUp.remove(group);
  }

  /**
   * Returns a group in which this node has not caught up yet, if there is one. Every replica in
   * {@code localStatus} must know its leader.
   */
  Optional<String> findLaggingGroup(NodeStatus localStatus) {
    List<ReplicaStatus> unconfirmed =
        localStatus.getReplicasList().stream()
            .filter(it -> !caughtUp.contains(it.getGroup()))
            .toList();
    Map<Integer, CompletableFuture<Optional<NodeStatus>>> leaders = new HashMap<>();
    for (ReplicaStatus replica : unconfirmed) {
      if (replica.getRole() != Role.ROLE_LEADER) {
        var _ = leaders.computeIfAbsent(replica.getLeader(), statusOf::apply);
      }
    }
    for (ReplicaStatus replica : unconfirmed) {
      var leaderStatus = leaders.get(replica.getLeader());
      if (leaderStatus == null
          || leaderStatus.join().stream()
              .flatMap(status -> status.getReplicasList().stream())
              .filter(leader -> leader.getGroup() == replica.getGroup())
              .anyMatch(leader -> ReplicaLag.isCaughtUp(localStatus.getNode(), replica, leader))) {
        caughtUp.add(replica.getGroup());
      }
    }
    return unconfirmed.stream()
        .filter(replica -> !caughtUp.contains(replica.getGroup()))
        .map(ReplicaStatus::getGroupName)
        .findFirst();
  }
}
