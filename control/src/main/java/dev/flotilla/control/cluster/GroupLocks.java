package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * What a group holds of transactions that span groups, as its leader reports it.
 *
 * @param locks locked keys
 * @param decisions committed transactions whose locks in other groups may still be there
 * @param oldestLockMillis the age of the oldest lock; 0 without one
 */
public record GroupLocks(String group, long locks, long decisions, long oldestLockMillis) {
  /** Twice the time within which the locks of an abandoned transaction end. */
  private static final long STUCK_MILLIS = 10_000;

  /** The groups that have a leader, and locks or decisions; that with the oldest lock first. */
  public static List<GroupLocks> in(ClusterView view) {
    List<GroupLocks> found = new ArrayList<>();
    for (Group group : view.groups()) {
      Member leader = group.leader();
      ReplicaStatus of = leader == null ? ReplicaStatus.getDefaultInstance() : leader.replica();
      if (of.getLocks() > 0 || of.getDecisions() > 0) {
        found.add(
            new GroupLocks(
                group.name(), of.getLocks(), of.getDecisions(), of.getOldestLockMillis()));
      }
    }
    found.sort(Comparator.comparingLong(GroupLocks::oldestLockMillis).reversed());
    return found;
  }

  boolean isStuck() {
    return oldestLockMillis >= STUCK_MILLIS;
  }
}
