package dev.flotilla.transfer.live;

import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.resp.RedisServerException;
import dev.flotilla.transfer.resp.RespKey;
import dev.flotilla.transfer.resp.RespSource;
import java.util.List;
import java.util.function.Function;

/**
 * A fast path that writes most keys of a live Redis import with Flotilla's own client protocol, as
 * a file import does. Over the Redis protocol, each pipeline would be a two-phase commit across all
 * groups. {@link ShardCopy} writes any remaining keys over the Redis protocol, which also reports
 * why a key fails.
 */
public final class DirectWrites {

  /** Creates a writer of keys into the cluster, which counts its results in the given report. */
  private final Function<CopyReport, KeyTarget> targets;

  private final FastPathBreaker breaker = new FastPathBreaker();

  public DirectWrites(Function<CopyReport, KeyTarget> targets) {
    this.targets = targets;
  }

  /**
   * Writes the keys, and returns those that are not known to have been written. A key without a
   * type is absent from the Redis server or unreadable, and is always returned.
   */
  List<RespKey> write(int database, List<RespKey> keys, int maxValueBytes)
      throws InterruptedException {
    if (keys.stream().allMatch(key -> key.type() == null) || !breaker.allowsAttempt()) {
      return keys;
    }
    CopyReport report = CopyReport.silent();
    RespSource source = new RespSource(database, keys);
    KeySource sizeChecked =
        () -> {
          SourceKey key = source.next();
          return key == null
              ? null
              : key.withObserver(element -> {
                if (element.bytes() > maxValueBytes) {
                  // Skip the key, because the read from Redis may have truncated an element this
                  // large.
                  throw new AbandonedValueException();
                }
              });
        };
    try {
      copy(sizeChecked, targets.apply(report));
      breaker.record(/* hasSucceeded= */ true);
    } catch (TransferException e) {
      breaker.record(/* hasSucceeded= */ false);
      return keys;
    }
    List<RespKey> absent = keys.stream().filter(key -> key.type() == null).toList();
    return report.total(CopyOutcome.COPIED) + absent.size() == keys.size() ? absent : keys;
  }

  private static void copy(KeySource source, KeyTarget target) throws InterruptedException {
    try {
      Copier.copy(source, target, CopyProgress.silent());
    } catch (RedisServerException e) {
      try {
        target.flush(); // A write in flight must finish before the batch is retried.
      } catch (TransferException flushFailure) {
        // Rethrow the failure of the read from Redis rather than this one. After a
        // TransferException, write() would fall back to the Redis protocol, and keep reading from
        // the failed connection.
        e.addSuppressed(flushFailure);
      }
      throw e;
    }
  }
}
