package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A group's outstanding two-phase commit state, as reported by its leader.
 *
 * @param decisions the number of committed transactions that may still hold locks in other groups
 * @param oldestLockMillis the age of the oldest lock, or 0 if there is none
 */
public record GroupLocks(String group, long locks, long decisions, long oldestLockMillis) {
  /**
   * The age at which a lock counts as stuck: twice the time that the cluster normally takes to
   * release the locks of a transaction whose coordinator has failed.
   */
  private static final long STUCK_MILLIS = 10_000;

  /** The same for a large transaction: twice the time for which it may read and compute. */
  private static final long LARGE_STUCK_MILLIS = 600_000;

  /** Returns an entry for each group whose leader reports locks or decisions, oldest lock first. */
  public static List<GroupLocks> listFrom(ClusterView view) {
    List<GroupLocks> found = new ArrayList<>();
    for (Group group : view.groups()) {
      Member leader = group.leader();
      ReplicaStatus status = leader == null ? ReplicaStatus.getDefaultInstance() : leader.replica();
      if (status.getLocks() > 0 || status.getDecisions() > 0) {
        found.add(
            new GroupLocks(
                group.name(),
                status.getLocks(),
                status.getDecisions(),
                status.getOldestLockMillis()));
      }
    }
    found.sort(Comparator.comparingLong(GroupLocks::oldestLockMillis).reversed());
    return found;
  }

  /**
   * Returns whether a lock is older than its transaction can explain.
   *
   * @param anyGroupDown whether a group that may have to decide a transaction is unavailable
   */
  boolean isStuck(ClusterView view, boolean anyGroupDown) {
    long ordinaryMillis = anyGroupDown ? oldestLockMillis : oldestOrdinaryMillis(view);
    return ordinaryMillis >= STUCK_MILLIS || oldestLockMillis >= LARGE_STUCK_MILLIS;
  }

  private long oldestOrdinaryMillis(ClusterView view) {
    return view.groups().stream()
        .filter(each -> each.name().equals(group))
        .flatMap(each -> Stream.ofNullable(each.leader()))
        .mapToLong(leader -> leader.replica().getOldestOrdinaryLockMillis())
        .findFirst()
        .orElse(0);
  }
}
