package dev.flotilla.common.audit;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.MassDeletion;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of audit records of mass deletions. Each pair of caller (the client that deletes)
 * and operation has its own token bucket, so routine deletes by prefix never suppress a FLUSHDB.
 * Deletions beyond the limit are summarized once per minute. Thread-safe.
 */
public final class DeletionLogLimiter {
  static final int BURST = 20;
  static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The number of buckets beyond which additional callers share one bucket per operation. */
  static final int MAX_BUCKETS = 32;

  private record Source(String caller, String operation) {}

  private final LongSupplier nanoTime;
  private final Consumer<MassDeletion> log;
  private final Map<Source, Bucket> wholeDatabaseBuckets = new LinkedHashMap<>();
  private final Map<Source, Bucket> prefixBuckets = new LinkedHashMap<>();
  private long windowStartNanos;

  /** {@code log} receives the records under this object's lock, so it must not block. */
  public DeletionLogLimiter(LongSupplier nanoTime, Consumer<MassDeletion> log) {
    this.nanoTime = nanoTime;
    this.log = log;
    this.windowStartNanos = nanoTime.getAsLong();
  }

  /** Logs the deletion now, or counts it for the next summary. */
  public synchronized void add(MassDeletion deletion) {
    flushIfDue();
    // A deletion without a start key, such as FLUSHDB, covers a whole database.
    Map<Source, Bucket> buckets =
        deletion.getKey().isEmpty() ? wholeDatabaseBuckets : prefixBuckets;
    Source source = new Source(deletion.getCaller(), deletion.getOperation());
    if (buckets.size() >= MAX_BUCKETS && !buckets.containsKey(source)) {
      source = new Source("", deletion.getOperation());
    }
    buckets.computeIfAbsent(source, unused -> new Bucket()).add(deletion);
  }

  /** Logs the summaries if the one-minute window has ended. Call it every few seconds. */
  public synchronized void flushIfDue() {
    if (nanoTime.getAsLong() - windowStartNanos >= WINDOW_NANOS) {
      flush();
    }
  }

  /** Logs the summaries and starts a new window. */
  public synchronized void flush() {
    windowStartNanos = nanoTime.getAsLong();
    for (Map<Source, Bucket> buckets : List.of(wholeDatabaseBuckets, prefixBuckets)) {
      buckets.values().removeIf(bucket -> bucket.commonPrefix == null);
      buckets.values().forEach(Bucket::endWindow);
    }
  }

  private final class Bucket {
    private int tokens = BURST;
    private MassDeletion.@Nullable Builder summary;

    /** The common key prefix of the current window's deletions, or null if there were none. */
    private @Nullable ByteString commonPrefix;

    private int shortestKeyBytes;

    void add(MassDeletion deletion) {
      if (widensScope(deletion.getKey()) || tokens > 0) {
        tokens = Math.max(0, tokens - 1);
        log.accept(deletion);
      } else if (summary == null) {
        summary = deletion.toBuilder();
      } else {
        summary.setRepeats(summary.getRepeats() + 1).setLastMillis(deletion.getAtMillis());
        if (!summary.getCaller().equals(deletion.getCaller())) {
          summary.setCaller("several callers");
        }
      }
    }

    /**
     * Records the key, and returns whether it is the window's first, is shorter than the earlier
     * ones, or lacks their common prefix. Such a deletion is probably not routine, so it bypasses
     * the rate limit. The shortest length and the common prefix can only shrink, which bounds the
     * number of extra records.
     */
    private boolean widensScope(ByteString key) {
      ByteString before = commonPrefix;
      if (before == null) {
        commonPrefix = key;
        shortestKeyBytes = key.size();
        return true;
      }
      boolean widens = key.size() < shortestKeyBytes || !key.startsWith(before);
      shortestKeyBytes = Math.min(shortestKeyBytes, key.size());
      int mismatch = Arrays.mismatch(before.toByteArray(), key.toByteArray());
      commonPrefix = mismatch < 0 ? before : before.substring(0, mismatch);
      return widens;
    }

    void endWindow() {
      if (summary != null) {
        log.accept(summary.build());
      }
      summary = null;
      commonPrefix = null;
      tokens = Math.min(BURST, tokens + 1);
    }
  }
}
