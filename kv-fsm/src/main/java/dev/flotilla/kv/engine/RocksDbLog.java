package dev.flotilla.kv.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a database uses RocksDB's write-ahead log. After a crash of the process, the log
 * restores finished records, which is much faster than executing their Raft entries again.
 *
 * <p>The log is only written back in small steps and never synced, so as not to delay the fsyncs of
 * the Raft log. A batch is atomic and includes the applied index, so any prefix of the batches is a
 * valid state. But a gap would be silent damage, and three rules prevent one:
 *
 * <ul>
 *   <li>A power cut may lose any part of an unsynced file. So the log is used only if the machine
 *       has not restarted since it was written, which a file named after the boot id records.
 *   <li>Only the oldest file is used, in case the directory is a copy that lacks that file's end.
 *   <li>After one batch has bypassed the log, all do so until the next flush.
 * </ul>
 */
final class RocksDbLog {
  /** With less free space, the disk's room is left to the Raft log and the tables. */
  private static final long MIN_FREE_BYTES = 1L << 30;

  private static final int LARGE_BATCH_BYTES = 256 << 10;

  /** The average for each write. It is low enough for the pages of large collections. */
  private static final int LARGE_RECORD_BYTES = 768;

  /** So many small records may bypass the log only because an earlier batch has. */
  static final int MAX_BYPASSING_RECORDS = 32_768;

  private static final String MARKER = "BOOT-";

  private final Path directory;
  private final @Nullable String bootId;
  private volatile boolean isComplete = true;
  private long bypassingRecords;

  /** {@code bootId} changes when the machine restarts. Null disables the log. */
  RocksDbLog(Path directory, @Nullable String bootId) {
    this.directory = directory;
    this.bootId = bootId;
  }

  /** Must be called before the database is opened. */
  void deleteUntrustedFiles() throws IOException {
    List<Path> files = Files.isDirectory(directory) ? EngineDirectory.list(directory) : List.of();
    boolean isSameBoot = bootId != null && files.contains(directory.resolve(MARKER + bootId));
    List<Path> logs =
        files.stream()
            .filter(file -> name(file).matches("[0-9]{1,18}\\.log"))
            .sorted(Comparator.comparingLong(RocksDbLog::number))
            // Recovery writes the log's records to a table, which would fail on a full disk.
            .skip(isSameBoot && hasRoom() ? 1 : 0)
            .toList();
    // The newest first, so that an interrupted deletion leaves no gap either.
    for (Path log : logs.reversed()) {
      Files.delete(log);
    }
    for (Path file : files) {
      if (!isSameBoot && name(file).startsWith(MARKER)) {
        Files.delete(file);
      }
    }
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  private static long number(Path log) {
    return Long.parseLong(name(log).replace(".log", ""));
  }

  void onOpened() {
    try {
      if (bootId != null) {
        Files.write(directory.resolve(MARKER + bootId), new byte[0]);
      }
    } catch (IOException _) {
      // Without the marker the next start ignores the log, and replays more of the Raft log.
    }
  }

  /** Large records are few, so executing them again costs less than writing them twice. */
  static boolean isWorthLogging(long records, long bytes) {
    return bytes < Math.max(LARGE_BATCH_BYTES, records * LARGE_RECORD_BYTES);
  }

  /** Counts records that are worth logging, and returns whether a flush should let them in. */
  boolean needsFlushFor(long records) {
    bypassingRecords = isComplete ? 0 : bypassingRecords + records;
    return bypassingRecords > MAX_BYPASSING_RECORDS && bootId != null && hasRoom();
  }

  /** Returns whether the next batch goes to the log. */
  boolean takesNextWrite(boolean mayLog) {
    boolean takes = mayLog && isComplete && bootId != null && hasRoom();
    isComplete = takes;
    return takes;
  }

  private boolean hasRoom() {
    return directory.toFile().getUsableSpace() > MIN_FREE_BYTES;
  }

  /** Must not be concurrent with a write. */
  void onFlushed() {
    bypassingRecords = 0;
    isComplete = true;
  }
}
