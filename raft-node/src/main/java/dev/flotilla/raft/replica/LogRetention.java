package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.raft.env.Clock;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks how far each backup agent has read, so that compaction retains the entries that it still
 * needs. An agent's retention lease expires unless it is renewed. This class also keeps the
 * progress of each target for the node's status. Thread-safe.
 */
public final class LogRetention {
  /** The archived index if no agent needs any entry. */
  static final long ALL_ARCHIVED = Long.MAX_VALUE;

  private record RetentionLease(Map<Integer, Long> archivedIndex, long untilNanos) {}

  private final SortedMap<String, RetentionLease> leases = new TreeMap<>();

  private SortedMap<String, TargetRecord> targets = new TreeMap<>();

  /** The id of the group whose {@link LeaderClock} timestamps the backups. */
  private int clockGroup;

  public synchronized void setTargets(Map<String, TargetRecord> recorded, int newClockGroup) {
    targets = new TreeMap<>(recorded);
    clockGroup = newClockGroup;
  }

  /** Returns the backup status, or empty if no agent has reported progress. */
  public synchronized Optional<BackupStatus> status(Collection<Replica> replicas, Clock clock) {
    if (targets.values().stream()
        .allMatch(target -> target.getProgress().getSerializedSize() == 0)) {
      return Optional.empty();
    }
    OptionalLong groupMillis =
        replicas.stream()
            .filter(replica -> replica.group == clockGroup && replica.leader() != 0)
            .mapToLong(replica -> replica.cuts.groupMillis())
            .findFirst();
    return Optional.of(new BackupAges(targets, groupMillis, clock.wallMillis()).status());
  }

  public synchronized void renew(String agent, Map<Integer, Long> archived, long untilNanos) {
    leases.put(agent, new RetentionLease(new TreeMap<>(archived), untilNanos));
  }

  /** Returns the group's last index that every agent has archived. */
  synchronized long archivedIndex(int group, long nowNanos) {
    leases.values().removeIf(lease -> nowNanos - lease.untilNanos() >= 0);
    return leases.values().stream()
        .mapToLong(lease -> lease.archivedIndex().getOrDefault(group, 0L))
        .min()
        .orElse(ALL_ARCHIVED);
  }
}
