package dev.flotilla.transfer.live;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * What the work after the stop has found.
 *
 * @param shards the findings of each shard's last comparison
 * @param states each shard's source at the end
 * @param keys those that are known to be equal or not
 * @param keysAfterStop those of them that were read after the stop
 * @param isStillWritten whether a client has written to the source after the stop
 */
record CutoverOutcome(
    List<Findings> shards,
    List<SourceState> states,
    long keys,
    long keysAfterStop,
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
