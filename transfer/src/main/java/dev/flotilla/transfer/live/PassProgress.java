package dev.flotilla.transfer.live;

import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The progress of a pass over all shards, measured against the source's number of keys. */
final class PassProgress {
  private final CopyProgress progress;
  private final long expectedKeys;
  private long keys;

  PassProgress(CopyProgress progress, List<ChangeReplicator> shards) throws InterruptedException {
    this.progress = progress;
    this.expectedKeys = countKeys(shards);
  }

  /** Counts the keys of the copied databases, whatever their prefix. */
  static long countKeys(List<ChangeReplicator> shards) throws InterruptedException {
    long keys = 0;
    Set<RedisEndpoint> counted = new HashSet<>();
    for (ChangeReplicator shard : shards) {
      RedisSource source = shard.copy.source;
      if (counted.add(source.server)) {
        keys += shard.copy.retrying(source::countKeys);
      }
    }
    return keys;
  }

  void advance(int count) {
    keys += count;
    progress.update(keys, expectedKeys == 0 ? 0 : (double) keys / expectedKeys);
  }
}
