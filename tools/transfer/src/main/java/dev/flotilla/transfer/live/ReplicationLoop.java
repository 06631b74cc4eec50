package dev.flotilla.transfer.live;

import dev.flotilla.transfer.CopyProgress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Interleaves, on one thread, a live Redis migration's full scans with rounds that copy the dirty
 * keys of all shards again. A scan verifies a shard; see {@link ChangeReplicator}.
 */
final class ReplicationLoop {
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration STOP_POLL_INTERVAL = Duration.ofMillis(20);

  /**
   * The round duration below which replication counts as caught up. A longer round shows that
   * changes arrive about as fast as they are copied.
   */
  private static final Duration CAUGHT_UP_THRESHOLD = Duration.ofSeconds(2);

  private static final int MAX_ROUNDS_TO_CATCH_UP = 10;

  private final List<ChangeReplicator> shards;
  private final MigrationHost host;
  private long endedAtNanos;
  private long roundNanos;

  ReplicationLoop(List<ChangeReplicator> shards, MigrationHost host) {
    this.shards = shards;
    this.host = host;
    this.endedAtNanos = host.nanoTime();
  }

  /**
   * Runs a round if one is due. Called between the batches of a scan, which is left at least a
   * third of the time.
   */
  void replicateIfDue() throws InterruptedException {
    if (host.nanoTime() - endedAtNanos >= Math.max(INTERVAL.toNanos(), roundNanos / 2)) {
      replicate();
    }
  }

  private void replicate() throws InterruptedException {
    long start = host.nanoTime();
    for (ChangeReplicator shard : shards) {
      // Take only the notifications that have already arrived, and postpone large keys.
      shard.collectChanges(/* upToNow= */ false);
      shard.repairDirtyKeys(/* ignoresBackoff= */ false);
    }
    endedAtNanos = host.nanoTime();
    roundNanos = endedAtNanos - start;
  }

  /**
   * Verifies the shards, prompts the operator to stop the application's writers, and replicates
   * changes until the operator requests the cutover.
   */
  void follow(BooleanSupplier isStopped, Runnable afterRound, Runnable beforePrompt)
      throws InterruptedException {
    CopyProgress progress = host.progress("changes");
    long shownChanges = 0;
    boolean hasPrompted = false;
    for (int slowRounds = 0; !isStopped.getAsBoolean(); ) {
      if (shards.stream().anyMatch(ChangeReplicator::needsComparison)) {
        hasPrompted &= unverifiableReason().isPresent();
        compare(isStopped);
      }
      replicate();
      afterRound.run();
      boolean isReady =
          unverifiableReason().isPresent()
              || shards.stream().noneMatch(ChangeReplicator::needsComparison);
      if (!hasPrompted
          && !isStopped.getAsBoolean()
          && isReady
          && (roundNanos < CAUGHT_UP_THRESHOLD.toNanos()
              || ++slowRounds >= MAX_ROUNDS_TO_CATCH_UP)) {
        beforePrompt.run();
        prompt();
        hasPrompted = true;
      }
      long changes = shards.stream().mapToLong(ChangeReplicator::changes).sum();
      if (changes > shownChanges) {
        shownChanges = changes;
        progress.update(changes, 0);
      }
      do {
        host.sleep(STOP_POLL_INTERVAL);
      } while (!isStopped.getAsBoolean()
          && host.nanoTime() - endedAtNanos + roundNanos < INTERVAL.toNanos());
    }
  }

  /**
   * Returns why the shards cannot be verified while the application writes, such as incomplete
   * change notifications. The cutover must then compare all keys.
   */
  Optional<String> unverifiableReason() {
    return shards.stream().flatMap(shard -> shard.unverifiableReason().stream()).findFirst();
  }

  private void compare(BooleanSupplier isStopped) throws InterruptedException {
    if (unverifiableReason().isEmpty()) {
      host.prompt("Verifying all keys. Let the writers run.");
    }
    List<ChangeReplicator> due = shards.stream().filter(ChangeReplicator::needsComparison).toList();
    PassProgress progress =
        new PassProgress(host.progress("compared"), due, /* scansTarget= */ true);
    for (ChangeReplicator shard : due) {
      shard.compareAll((sourceKeys, targetKeys) -> {
        progress.advance(sourceKeys, targetKeys);
        replicateIfDue();
        // Continue even if the operator has requested the cutover, which would otherwise have to
        // compare all keys from the start. Stop only if the shards cannot be verified anyway.
        return !isStopped.getAsBoolean() || unverifiableReason().isEmpty();
      });
    }
  }

  private void prompt() {
    if (roundNanos >= CAUGHT_UP_THRESHOLD.toNanos()) {
      host.printProblem(
          "warning: the copy stays about %s behind the writers."
              .formatted(CopyProgress.formatEstimate(Duration.ofNanos(roundNanos))));
    }
    for (ChangeReplicator shard : shards) {
      Duration cost = shard.dirtyKeys.costOfLargeKeys();
      if (cost.compareTo(CAUGHT_UP_THRESHOLD) >= 0) {
        host.printProblem(
            "warning: large keys keep changing, such as %s. They take about %s after the stop."
                .formatted(
                    MigrationReport.describe(shard.dirtyKeys.slowestKey().orElseThrow()),
                    CopyProgress.formatEstimate(cost)));
      }
    }
    host.prompt("Changes follow. Stop the source's writers, then press Ctrl-C.");
  }
}
