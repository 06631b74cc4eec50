package dev.flotilla.transfer.live;

import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RefusalException;
import dev.flotilla.transfer.resp.RespKey;
import dev.flotilla.transfer.resp.RespSource;
import java.util.List;
import java.util.function.Function;

/**
 * Writes the bulk of a live import as a file's keys are written. Through the Redis port, each
 * pipeline would be a two-phase commit over all groups. This is only a fast path: whatever it
 * cannot write goes through the port, which then names the cause.
 */
public final class DirectWrites {

  private final Function<CopyReport, KeyTarget> targets;
  private final FastPathBreaker breaker = new FastPathBreaker();

  public DirectWrites(Function<CopyReport, KeyTarget> targets) {
    this.targets = targets;
  }

  /** Returns the keys that are not known to be written. */
  List<RespKey> write(int database, List<RespKey> keys, int maxValueBytes)
      throws InterruptedException {
    if (keys.stream().allMatch(key -> key.type() == null) || !breaker.allowsAttempt()) {
      return keys;
    }
    CopyReport report = new CopyReport("", _ -> {});
    RespSource source = new RespSource(database, keys);
    KeySource checked =
        () -> {
          SourceKey key = source.next();
          return key == null
              ? null
              : key.observed(element -> {
                if (element.bytes() > maxValueBytes) {
                  throw new AbandonedValueException(); // the reader may have cut it
                }
              });
        };
    try {
      copy(checked, targets.apply(report));
      breaker.record(true);
    } catch (TransferException e) {
      breaker.record(false);
      return keys;
    }
    List<RespKey> gone = keys.stream().filter(key -> key.type() == null).toList();
    return report.written() + gone.size() == keys.size() ? gone : keys;
  }

  private static void copy(KeySource source, KeyTarget target) throws InterruptedException {
    try {
      Copier.copy(source, target, CopyProgress.silent());
    } catch (OutageException | RefusalException e) {
      try {
        target.flush(); // a write in flight must not overtake its retry
      } catch (TransferException also) {
        e.addSuppressed(also); // the source's connection must not be read any further
      }
      throw e;
    }
  }
}
