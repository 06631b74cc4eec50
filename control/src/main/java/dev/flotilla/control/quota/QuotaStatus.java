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
 * @param onlyVolatile whether eviction spares the keys without a TTL
 * @param persistentBytes of those spared keys; 0 under any other policy
 * @param allowanceBytes what a recount has added to {@code limitBytes}, until the quota is set
 *     again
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
    List<String> silentGroups,
    boolean onlyVolatile,
    long persistentBytes,
    long allowanceBytes) {

  public QuotaStatus {
    silentGroups = List.copyOf(silentGroups);
  }

  /** The limit that is enforced, which includes the allowance. */
  public long effectiveLimitBytes() {
    return limitBytes + allowanceBytes;
  }

  /** The part of the use that eviction cannot free. */
  public long unevictableBytes() {
    return evicts ? persistentBytes : usedBytes;
  }

  /** Whether writes are refused although eviction could make room for them. */
  public boolean evictionLags() {
    return full
        && evicts
        && (!onlyVolatile
            || (persistentBytes < effectiveLimitBytes() && usedBytes / 2 > effectiveLimitBytes()));
  }

  /** Rounded down. */
  public long percent() {
    return (long) (100.0 * usedBytes / effectiveLimitBytes());
  }

  /** What is unusual about it, in a few words; empty if nothing is. */
  public String remark() {
    if (!silentGroups.isEmpty()) {
      return "its use is unknown: no answer from " + String.join(", ", silentGroups);
    }
    if (full) {
      return evictionLags() ? "eviction is behind, so writes are refused" : "full";
    }
    return counting ? "still counting" : "";
  }
}
