package dev.flotilla.control.quota;

import java.util.List;

/**
 * A quota and its usage. The HTTP API serializes this record directly.
 *
 * @param usedBytes the uncompressed size of the keys, values and collection contents in one replica
 * @param evictedKeys the number of keys evicted since the quota was created
 * @param refusedWrites the number of writes rejected since the quota was created
 * @param full whether writes that add bytes are rejected
 * @param counting whether some group has not counted all its keys yet, so the usage is understated
 * @param silentGroups the groups whose usage is unknown or stale
 * @param onlyVolatile whether only keys with a TTL are evicted
 * @param persistentBytes the size of the keys without a TTL if {@code onlyVolatile}, otherwise 0
 * @param allowanceBytes the bytes added to {@code limitBytes} when an upgrade changed how sizes are
 *     counted; they apply until the quota is set again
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

  /** Stands for the prefix in the warnings for a user who may not see it. */
  public static final String HIDDEN = "(hidden)";

  public QuotaStatus {
    silentGroups = List.copyOf(silentGroups);
  }

  public QuotaStatus withHiddenPrefix() {
    return new QuotaStatus(
        HIDDEN,
        limitBytes,
        evicts,
        usedBytes,
        keys,
        evictedKeys,
        refusedWrites,
        full,
        counting,
        silentGroups,
        onlyVolatile,
        persistentBytes,
        allowanceBytes);
  }

  /** Returns the enforced limit, which includes the allowance. */
  public long effectiveLimitBytes() {
    return limitBytes + allowanceBytes;
  }

  /** Returns the part of the usage that eviction cannot free. */
  public long unevictableBytes() {
    return evicts ? persistentBytes : usedBytes;
  }

  /** Returns whether writes are rejected only because eviction lags, above twice the limit. */
  public boolean evictionLags() {
    return full
        && evicts
        && (!onlyVolatile
            || (persistentBytes < effectiveLimitBytes() && usedBytes / 2 > effectiveLimitBytes()));
  }

  /** Returns the usage as a percentage of the enforced limit, rounded down. */
  public long percent() {
    return (long) (100.0 * usedBytes / effectiveLimitBytes());
  }

  /** Returns a short description of any unusual condition, or an empty string if there is none. */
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
