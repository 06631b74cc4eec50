package dev.flotilla.mvcc;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.SessionLimits;
import dev.flotilla.proto.mvcc.v1.Settings;

/**
 * The limits of the etcd-style MVCC store that affect a command's result. The limits are
 * replicated, because replicas with different limits would diverge.
 *
 * @param maxOperations the maximum length of each list of comparisons or operations in a
 *     transaction
 * @param maxChanges the maximum number of keys that one revision may change
 * @param cleanupBatchSize the number of records removed per log entry by work that is spread over
 *     many entries, such as compacting the history
 * @param sessionWindow the number of responses kept per client to deduplicate retries
 * @param sessionTtlMillis how long responses are kept after a client's last command
 * @param sessionRetiredMillis how long after that a late retry is still recognized and rejected
 * @param keepRevisions the minimum number of revisions that auto-compaction keeps, or 0 to disable
 *     it
 */
public record MvccSettings(
    int maxCommandBytes,
    int maxOperations,
    int maxChanges,
    int maxResultBytes,
    int minLeaseSeconds,
    int cleanupBatchSize,
    int sessionWindow,
    long sessionTtlMillis,
    long sessionRetiredMillis,
    long keepRevisions)
    implements SessionLimits {

  private static final int MAX_BYTES = 16 << 20;
  private static final int MAX_COUNT = 1 << 20;
  private static final long MAX_MILLIS = 3_660L * 24 * 3_600 * 1_000;

  /** The defaults, which include no auto-compaction. */
  public static final MvccSettings DEFAULT =
      new MvccSettings(
          /* maxCommandBytes= */ 3 << 19,
          /* maxOperations= */ 128,
          /* maxChanges= */ 100_000,
          /* maxResultBytes= */ 4 << 20,
          /* minLeaseSeconds= */ 2,
          /* cleanupBatchSize= */ 1_000,
          /* sessionWindow= */ 1_024,
          /* sessionTtlMillis= */ 3_600_000L,
          7L * 24 * 3_600_000L,
          /* keepRevisions= */ 0);

  public MvccSettings {
    requireUpTo("maxCommandBytes", maxCommandBytes, MAX_BYTES);
    requireUpTo("maxOperations", maxOperations, MAX_COUNT);
    requireUpTo("maxChanges", maxChanges, MAX_COUNT);
    requireUpTo("maxResultBytes", maxResultBytes, MAX_BYTES);
    requireUpTo("minLeaseSeconds", minLeaseSeconds, MAX_COUNT);
    requireUpTo("step", cleanupBatchSize, MAX_COUNT);
    requireUpTo("sessionWindow", sessionWindow, MAX_COUNT);
    requireUpTo("sessionTtlMillis", sessionTtlMillis, MAX_MILLIS);
    requireUpTo("sessionRetiredMillis", sessionRetiredMillis, MAX_MILLIS);
    if (keepRevisions < 0) {
      throw new IllegalArgumentException("keepRevisions is " + keepRevisions);
    }
  }

  /**
   * Converts the protobuf message, using the default for each field that is 0.
   *
   * @throws IllegalArgumentException if a value is out of range
   */
  public static MvccSettings of(Settings settings) {
    Settings merged = DEFAULT.toProto().toBuilder().mergeFrom(settings).build();
    return new MvccSettings(
        merged.getMaxCommandBytes(),
        merged.getMaxOperations(),
        merged.getMaxChanges(),
        merged.getMaxResultBytes(),
        merged.getMinLeaseSeconds(),
        merged.getStep(),
        merged.getSessionWindow(),
        merged.getSessionTtlMillis(),
        merged.getSessionRetiredMillis(),
        merged.getKeepRevisions());
  }

  Settings toProto() {
    return Settings.newBuilder()
        .setMaxCommandBytes(maxCommandBytes)
        .setMaxOperations(maxOperations)
        .setMaxChanges(maxChanges)
        .setMaxResultBytes(maxResultBytes)
        .setMinLeaseSeconds(minLeaseSeconds)
        .setStep(cleanupBatchSize)
        .setSessionWindow(sessionWindow)
        .setSessionTtlMillis(sessionTtlMillis)
        .setSessionRetiredMillis(sessionRetiredMillis)
        .setKeepRevisions(keepRevisions)
        .build();
  }

  static MvccSettings readFrom(RecordReader reader) {
    return new MvccSettings(
        reader.readInt(),
        reader.readInt(),
        reader.readInt(),
        reader.readInt(),
        reader.readInt(),
        reader.readInt(),
        reader.readInt(),
        reader.readNumber(),
        reader.readNumber(),
        reader.readNumber());
  }

  void writeTo(RecordWriter writer) {
    writer
        .writeNumber(maxCommandBytes)
        .writeNumber(maxOperations)
        .writeNumber(maxChanges)
        .writeNumber(maxResultBytes)
        .writeNumber(minLeaseSeconds)
        .writeNumber(cleanupBatchSize)
        .writeNumber(sessionWindow)
        .writeNumber(sessionTtlMillis)
        .writeNumber(sessionRetiredMillis)
        .writeNumber(keepRevisions);
  }

  private static void requireUpTo(String name, long value, long max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException(name + " is " + value + ", must be 1 to " + max);
    }
  }
}
