package dev.flotilla.common.task;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A kind of background work: long work in short steps, which a node's {@link NodeBudget} paces. The
 * sender of a step names its kind. A step for which other clients wait, such as one that freezes
 * slots or releases locks, names none.
 *
 * <p>Whatever takes long belongs in this table. Admission is the queue of a balancer.
 *
 * <table>
 * <caption>What paces long work</caption>
 * <tr><th>work <th>paced by
 * <tr><td>expiry, the sweeps after DEL and FLUSHDB, counting a quota <td>{@link #CLEANUP}
 * <tr><td>etcd's compaction and lease expiry <td>{@link #HISTORY}
 * <tr><td>etcd's range deletes <td>{@link #HISTORY} for large values; the keys go in one entry
 * <tr><td>expiry of hash fields <td>{@link #FIELD_EXPIRY}
 * <tr><td>eviction, unless writers outpace it <td>{@link #EVICTION}
 * <tr><td>slot migrations <td>{@link #MOVE}
 * <tr><td>{@code flotilla du} <td>{@link #SIZE_SCAN}
 * <tr><td>KEYS <td>{@link #LISTING}
 * <tr><td>commands too large for one log entry <td>{@link #LARGE_COMMAND}
 * <tr><td>exports <td>{@link #EXPORT}
 * <tr><td>deletes by prefix, imports, undeletes <td>{@link #BULK_WRITE}, or admission if a Java
 *     client or a tool sends their writes through a balancer
 * <tr><td>a mass delete that has watchers <td>its kind, and also the rate at which watchers read,
 *     which no node's load reveals ({@code RecentWatches})
 * <tr><td>snapshots and backups <td>{@link #FILE_COPY}
 * <tr><td>full compactions <td>RocksDB's rate limiter, which follows the share. Unless {@code
 *     defrag} has requested one, its start also waits for the share
 * <tr><td>pipelines, live copies, etcd's ranges <td>admission
 * <tr><td>SCAN, listings, and the history that a watch replays <td>their reader, who has one
 *     bounded page in flight
 * <tr><td>a follower's catch-up <td>Raft, which has one short step in flight
 * <tr><td>{@code flotilla verify}, HashKV <td>nothing, because each write updates the hash
 * <tr><td>restores and the verification of backups <td>nothing, because they use no serving node
 * </table>
 */
public enum BackgroundKind {
  CLEANUP(0, 0),
  /** Physical compactions and the waiters of a lease's locks wait for it. */
  HISTORY(0.5, 0),
  /** A step only lists the hashes, and a balancer then writes them. */
  FIELD_EXPIRY(0, 5_000_000),
  /** A step only finds the victims, so that they are still unused when they are deleted. */
  EVICTION(0, 4_000_000),
  MOVE(0.25, 0),
  SIZE_SCAN(0, 0),
  LARGE_COMMAND(0.3, 0),
  /** A listing that takes too long loses its snapshot, and then lists again under a lock. */
  LISTING(0.5, 0),
  EXPORT(0, 0),
  BULK_WRITE(0, 0),
  FILE_COPY(0.2, 0);

  private static final BackgroundKind[] ALL = values();

  /**
   * The least share of the time, whatever is configured. Work has one if it may hold locks,
   * relieves a cluster under load, or protects data.
   */
  final double floor;

  /** The estimated cost of a step that causes work which the node cannot attribute to it. */
  final long leastStepNanos;

  private final String label = name().toLowerCase(Locale.ROOT);

  BackgroundKind(double floor, long leastStepNanos) {
    this.floor = floor;
    this.leastStepNanos = leastStepNanos;
  }

  /** Returns the kind with this label, or null if this release has none. */
  public static @Nullable BackgroundKind labelled(String label) {
    for (int i = 0; i < ALL.length && !label.isEmpty(); i++) {
      if (ALL[i].label.equals(label)) {
        return ALL[i];
      }
    }
    return null;
  }

  /** Returns whether the work makes room on a disk, and so is urgent when that is filling up. */
  public boolean freesSpace() {
    return switch (this) {
      case CLEANUP, HISTORY, FIELD_EXPIRY, EVICTION, MOVE -> true;
      case SIZE_SCAN, LARGE_COMMAND, LISTING, EXPORT, BULK_WRITE, FILE_COPY -> false;
    };
  }

  /** Returns the name in requests and metrics. */
  public String label() {
    return label;
  }
}
