package dev.flotilla.transfer.live;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The result of a live migration's cutover.
 *
 * @param shards the findings of each shard's last comparison
 * @param states the final INFO reply of each shard's source
 * @param keys the number of keys that the result covers
 * @param keysAfterStop the number of those keys that were read during the cutover
 * @param uncountedChanges the number of replicated changes, if {@code keys} may lack their keys
 * @param repaired the number of keys that differed and were copied again
 * @param deleted the number of keys deleted from the target because the source lacks them
 * @param isStillWritten whether a client wrote to the source during the cutover
 */
record CutoverOutcome(
    List<Findings> shards,
    List<SourceState> states,
    long keys,
    long keysAfterStop,
    long uncountedChanges,
    long repaired,
    long deleted,
    boolean isStillWritten) {
  long sum(ToLongFunction<Findings> count) {
    return shards.stream().mapToLong(count).sum();
  }

  boolean any(Predicate<Findings> test) {
    return shards.stream().anyMatch(test);
  }
}
