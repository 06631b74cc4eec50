package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.raft.env.Clock;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How far the backup agents have come, and so which entries they lack. An agent that stops renewing
 * its order is forgotten. Thread-safe.
 */
public final class LogRetention {
  /** No agent needs any entry. */
  static final long ALL_ARCHIVED = Long.MAX_VALUE;

  private record Order(Map<Integer, Long> archived, long untilNanos) {}

  private final SortedMap<String, Order> orders = new TreeMap<>();

  private ArchiveProgress progress = ArchiveProgress.getDefaultInstance();
  private int clockGroup;

  public synchronized void show(ArchiveProgress ofAllAgents, int groupOfLabels) {
    progress = ofAllAgents;
    clockGroup = groupOfLabels;
  }

  /**
   * Empty when no agent has reported. Ages are by the time of the labels' group if this node knows
   * it, so that its own wrong clock does not matter.
   */
  public synchronized Optional<BackupStatus> status(Collection<Replica> replicas, Clock clock) {
    if (progress.equals(ArchiveProgress.getDefaultInstance())) {
      return Optional.empty();
    }
    long nowMillis =
        replicas.stream()
            .filter(replica -> replica.group == clockGroup && replica.leader() != 0)
            .mapToLong(replica -> replica.cuts.groupMillis())
            .findFirst()
            .orElseGet(clock::wallMillis);
    BackupStatus.Builder status =
        BackupStatus.newBuilder()
            .setContinuous(progress.getContinuous())
            .setGaps(progress.getGaps())
            .setSpooledBytes(progress.getSpooledBytes());
    if (progress.getRestorableMillis() > 0) {
      status
          .setRestorableMillis(progress.getRestorableMillis())
          .setRestorableAgeMillis(Math.max(0, nowMillis - progress.getRestorableMillis()));
    }
    if (progress.getBackupMillis() > 0) {
      status.setBackupAgeMillis(Math.max(0, nowMillis - progress.getBackupMillis()));
    }
    return Optional.of(status.build());
  }

  public synchronized void keep(String agent, Map<Integer, Long> archived, long untilNanos) {
    orders.put(agent, new Order(new TreeMap<>(archived), untilNanos));
  }

  /** The last index of the group that every agent has. */
  synchronized long archived(int group, long nowNanos) {
    orders.values().removeIf(order -> nowNanos - order.untilNanos() >= 0);
    return orders.values().stream()
        .mapToLong(order -> order.archived().getOrDefault(group, 0L))
        .min()
        .orElse(ALL_ARCHIVED);
  }
}
