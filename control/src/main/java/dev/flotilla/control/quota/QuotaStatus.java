package dev.flotilla.control.quota;

import java.util.List;

/**
 * A quota and its use. The API serves this record as it is.
 *
 * @param usedBytes of names, values and parts in one replica, before compression
 * @param evictedKeys since the quota was set, like {@code refusedWrites}
 * @param full whether it refuses writes that add bytes
 * @param counting whether some group has not counted all its keys yet, so that the use is too low
 * @param silentGroups whose part of the use is unknown or old
 */
public record QuotaStatus(
    String prefix,
    long limitBytes,
    boolean evicts,
    long usedBytes,
    long keys,
    long evictedKeys,
    long refusedWrites,
    boolean full,
    boolean counting,
    List<String> silentGroups) {

  public QuotaStatus {
    silentGroups = List.copyOf(silentGroups);
  }

  /** Rounded down. */
  public long percent() {
    return (long) (100.0 * usedBytes / limitBytes);
  }

  /** What is unusual about it, in a few words; empty if nothing is. */
  public String remark() {
    if (!silentGroups.isEmpty()) {
      return "its use is unknown: no answer from " + String.join(", ", silentGroups);
    }
    if (full) {
      return evicts ? "eviction is behind, so writes are refused" : "full";
    }
    return counting ? "still counting" : "";
  }
}
