package dev.flotilla.transfer.live;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/**
 * Completes a live Redis migration by comparing and repairing all keys after the application's
 * writers have stopped. That is repeated, up to a limit, until the source was idle throughout.
 */
final class FullCutover {
  private static final int MAX_COMPARISONS = 3;

  private final List<ChangeReplicator> shards;

  private final boolean deletesTargetOnlyKeys;

  private final MigrationHost host;

  private final BiConsumer<DatabaseKey, String> uncopiedKeyListener;
  private final List<Findings> findings = new ArrayList<>();
  private final List<SourceState> before = new ArrayList<>();
  private final List<SourceState> after = new ArrayList<>();

  FullCutover(
      List<ChangeReplicator> shards,
      boolean deletesTargetOnlyKeys,
      MigrationHost host,
      BiConsumer<DatabaseKey, String> uncopiedKeyListener) {
    this.shards = shards;
    this.deletesTargetOnlyKeys = deletesTargetOnlyKeys;
    this.host = host;
    this.uncopiedKeyListener = uncopiedKeyListener;
  }

  CutoverOutcome run() throws InterruptedException {
    for (ChangeReplicator shard : shards) {
      shard.copy.withRetries(() -> {
        // Discard the changes that are not replicated yet; the comparison will find them.
        shard.skipChanges();
        return shard;
      });
    }
    long repaired = 0;
    long deleted = shards.stream().mapToLong(ChangeReplicator::deletedKeys).sum();
    for (int round = 1; ; round++) {
      compareAll();
      repaired += sum(shard -> shard.repaired);
      deleted += sum(shard -> shard.deleted);
      // Repairing a key may have made the target evict another that was already compared.
      boolean mayHaveEvictedKeys = findings.stream().anyMatch(Findings::mayHaveEvictedKeys);
      boolean isStillWritten = false;
      boolean isUninterrupted = true;
      boolean wasIdle = true;
      for (int i = 0; i < shards.size(); i++) {
        ChangeReplicator shard = shards.get(i);
        ChangeBatch lateChanges =
            shard.copy.withRetries(() -> shard.feed().take(/* upToNow= */ true));
        isStillWritten |= lateChanges.hasWrites;
        isUninterrupted &=
            after.get(i).isSameInstanceAs(before.get(i)) && lateChanges.lossReason == null;
        // A repaired key suggests a write to the source, unless the target may have evicted it.
        wasIdle &=
            wasIdle(i, round, mayHaveEvictedKeys || sum(each -> each.repaired + each.deleted) == 0);
      }
      boolean isDecided =
          isStillWritten
              || sum(Findings::omittedKeys) > 0
              || (isUninterrupted && wasIdle && !mayHaveEvictedKeys);
      if (!isDecided && round < MAX_COMPARISONS) {
        host.printLine(
            mayHaveEvictedKeys
                ? "Keys may have been evicted. Comparing again."
                : "The source may have changed meanwhile. Comparing again.");
        continue;
      }
      if (!isDecided && !isUninterrupted) {
        findings
            .getFirst()
            .sourceProblems
            .add("The source was lost during the comparison. Copy again.");
      }
      // The findings have passed on all other omissions at once.
      for (Findings shard : findings) {
        shard.omissions.forEach((key, omission) -> {
          if (omission.keepsDiffering()) {
            uncopiedKeyListener.accept(key, omission.reason());
          }
        });
      }
      long keys = sum(shard -> shard.keys);
      // "keys" is passed twice: as the total, and as the number read after the writers stopped.
      return new CutoverOutcome(
          findings,
          after,
          keys,
          keys,
          /* uncountedChanges= */ 0,
          repaired,
          deleted,
          isDecided ? isStillWritten : isUninterrupted && !wasIdle);
    }
  }

  /**
   * Runs one {@link KeyspacePass} per shard, and records each source's INFO reply before and after.
   * Any sign of stale or incomplete data is added to {@code sourceProblems}.
   */
  private void compareAll() throws InterruptedException {
    List.of(findings, before, after).forEach(List::clear);
    PassProgress progress =
        new PassProgress(host.progress("compared"), shards, /* scansTarget= */ true);
    List<KeyspacePass> passes = new ArrayList<>();
    for (ChangeReplicator shard : shards) {
      ShardCopy copy = shard.copy;
      findings.add(new Findings(uncopiedKeyListener));
      passes.add(new KeyspacePass(copy, findings.getLast(), deletesTargetOnlyKeys));
      // A source that is a Redis replica must show that it still receives data from its master.
      copy.withRetries(() -> copy.source.awaitMaster(host))
          .ifPresent(findings.getLast().sourceProblems::add);
      before.add(copy.beginScan());
      passes
          .getLast()
          .compareAll(
              before.getLast(),
              (sourceKeys, targetKeys) -> {
                progress.advance(sourceKeys, targetKeys);
                return true;
              });
    }
    // Each shard must have been idle until the last one was compared.
    for (KeyspacePass pass : passes) {
      after.add(pass.inspectSource());
    }
  }

  /**
   * Returns whether a shard's source had no writes during the comparison, which could have changed
   * an already compared key. An unchanged write counter ({@code rdb_changes_since_last_save})
   * proves this. If the server has no such counter, a comparison that finds no difference is
   * accepted instead. The counter can also change harmlessly, through keys that are not being
   * migrated or, on a replica, through expirations. In those cases a second or later comparison
   * must find no difference.
   */
  private boolean wasIdle(int shard, int round, boolean foundNoDifference) {
    SourceState current = after.get(shard);
    if (!current.wasWrittenSince(before.get(shard))) {
      return current.hasWriteCounter() || foundNoDifference;
    }
    return foundNoDifference
        && round > 1
        && (!shards.get(shard).copy.scope.isUnfiltered() || current.isReplica());
  }

  private long sum(ToLongFunction<Findings> count) {
    return findings.stream().mapToLong(count).sum();
  }
}
