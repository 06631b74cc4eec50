package dev.flotilla.transfer.live;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Completes a live Redis migration after the application's writers have stopped, by comparing only
 * the keys that may have changed. Each {@link ChangeReplicator} must be verified.
 */
final class IncrementalCutover {
  /**
   * The minimum time to watch for writes. The comparison may take only milliseconds, too short to
   * detect a writer that is still running.
   */
  private static final Duration MIN_OBSERVATION = Duration.ofMillis(500);

  private static final int MAX_CONSUMER_GROUP_ROUNDS = 3;

  /**
   * The limit on repair rounds, each of which copies the dirty (changed) keys again. Keys keep
   * expiring, so a few extra rounds do not indicate an active writer.
   */
  private static final int MAX_REPAIR_ROUNDS = 8;

  private final List<ChangeReplicator> shards;

  private final MigrationHost host;

  private boolean isStillWritten;

  IncrementalCutover(List<ChangeReplicator> shards, MigrationHost host) {
    this.shards = shards;
    this.host = host;
  }

  /**
   * Runs the cutover, or returns empty if all keys must be compared. The shards must already have
   * received the notifications of all changes made before the writers stopped.
   */
  Optional<CutoverOutcome> run() throws InterruptedException {

    long checkedBefore = sum(shard -> shard.dirtyKeys.checkedKeys());
    for (ChangeReplicator shard : shards) {
      // The earlier comparison ran during writes, so its differences may no longer exist.
      shard.recheckFindings();
    }
    List<SourceState> states = inspectSources();
    for (int round = 1; !isStillWritten; round++) {
      long startNanos = host.nanoTime();
      long rewrittenBefore = sum(shard -> shard.dirtyKeys.rewrittenKeys());
      shards.forEach(ChangeReplicator::markConsumerGroupStreamsDirty);
      if (!repairAll()) {
        return Optional.empty();
      }
      boolean foundNoDifference = sum(shard -> shard.dirtyKeys.rewrittenKeys()) == rewrittenBefore;
      host.sleep(MIN_OBSERVATION.minusNanos(host.nanoTime() - startNanos));
      collect();
      if (!repairAll()) {
        return Optional.empty();
      }
      List<SourceState> before = states;
      states = inspectSources();
      if (!mayHaveUnreportedWrites(before, states, round > 1 && foundNoDifference)) {
        break;
      }
      isStillWritten |= round == MAX_CONSUMER_GROUP_ROUNDS;
    }
    List<Findings> findings = shards.stream().map(ChangeReplicator::findings).toList();
    // If the target evicts keys when it is full, a repair may have displaced a key that was already
    // compared. Only a comparison of all keys would find that.
    if (findings.stream().anyMatch(Findings::mayHaveEvictedKeys)) {
      return Optional.empty();
    }
    // No server counts keys by prefix, so a migration that is limited to a prefix uses the count
    // from the last full comparison, and also reports the changes, which may have added keys.
    boolean isCountable = shards.getFirst().copy.scope.prefix().isEmpty();
    long counted =
        isCountable ? PassProgress.countKeys(shards) : sum(shard -> shard.findings().keys);
    return Optional.of(
        new CutoverOutcome(
            findings,
            states,
            counted,
            sum(shard -> shard.dirtyKeys.checkedKeys()) - checkedBefore,
            isCountable ? 0 : sum(ChangeReplicator::changes),
            sum(shard -> shard.findings().repaired),
            sum(ChangeReplicator::deletedKeys),
            isStillWritten));
  }

  /** Repairs until no key is dirty or a writer is detected. Returns false if neither happens. */
  private boolean repairAll() throws InterruptedException {
    for (int round = 0; round < MAX_REPAIR_ROUNDS && !isStillWritten && isVerified(); round++) {
      for (ChangeReplicator shard : shards) {
        // Include the large keys, which otherwise wait between their expensive copies.
        shard.repairDirtyKeys(/* ignoresBackoff= */ true);
      }
      if (shards.stream().allMatch(shard -> shard.dirtyKeys.isEmpty())) {
        return isVerified();
      }
      collect();
    }
    return isStillWritten;
  }

  private boolean isVerified() {
    return shards.stream().allMatch(ChangeReplicator::isVerified);
  }

  /** Waits for all changes so far, marks their keys dirty, and notes any write by a client. */
  private void collect() throws InterruptedException {
    for (ChangeReplicator shard : shards) {
      isStillWritten |= shard.collectChanges(/* upToNow= */ true);
    }
  }

  /**
   * Returns each source's current INFO reply, and adds any sign of stale or incomplete data to the
   * findings. A {@link KeyspacePass} normally compares all keys, but scans none here.
   */
  private List<SourceState> inspectSources() throws InterruptedException {
    List<SourceState> states = new ArrayList<>();
    for (ChangeReplicator shard : shards) {
      states.add(
          new KeyspacePass(shard.copy, shard.findings(), /* deletesTargetOnlyKeys= */ false)
              .inspectSource());
    }
    return states;
  }

  /**
   * Returns whether stream consumers may still be changing their consumer groups, which sends no
   * notification. An unchanged write counter at the source ({@code rdb_changes_since_last_save} in
   * INFO) rules that out. If there is no counter, or it also counts writes to keys that are not
   * migrated, it suffices that two consecutive reads of the consumer groups were equal ({@code
   * readingsAgree}).
   */
  private boolean mayHaveUnreportedWrites(
      List<SourceState> before, List<SourceState> after, boolean readingsAgree) {
    for (int i = 0; i < shards.size(); i++) {
      SourceState current = after.get(i);
      boolean isRuledOut =
          current.hasWriteCounter()
              ? !current.wasWrittenSince(before.get(i))
                  || (readingsAgree && !shards.get(i).copy.scope.isUnfiltered())
              : readingsAgree;
      if (shards.get(i).mayMissConsumerGroupChanges() && !isRuledOut) {
        return true;
      }
    }
    return false;
  }

  private long sum(ToLongFunction<ChangeReplicator> count) {
    return shards.stream().mapToLong(count).sum();
  }
}
