package dev.flotilla.transfer.live;

import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the progress of a scan in a live migration. With {@code scansTarget}, the migration also
 * scans the target for keys that the sources lack.
 */
final class PassProgress {
  /** The approximate cost of looking a target key up in the source, relative to comparing one. */
  private static final double TARGET_SCAN_COST = 0.4;

  private final CopyProgress progress;
  private final double expectedWork;
  private double work;
  private long keys;

  PassProgress(CopyProgress progress, List<ChangeReplicator> shards, boolean scansTarget)
      throws InterruptedException {
    this.progress = progress;
    this.expectedWork = countKeys(shards) * (scansTarget ? 1 + TARGET_SCAN_COST : 1);
  }

  /** Counts the keys in the migrated databases, even if only a key prefix is migrated. */
  static long countKeys(List<ChangeReplicator> shards) throws InterruptedException {
    long keys = 0;
    Set<RedisEndpoint> counted = new HashSet<>();
    for (ChangeReplicator shard : shards) {
      RedisSource source = shard.copy.source;
      if (counted.add(source.server)) {
        keys += shard.copy.withRetries(source::countKeys);
      }
    }
    return keys;
  }

  void advance(int sourceKeys, int targetKeys) {
    keys += sourceKeys;
    work += sourceKeys + TARGET_SCAN_COST * targetKeys;
    progress.update(keys, expectedWork == 0 ? 0 : work / expectedWork);
  }
}
