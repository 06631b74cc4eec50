package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.env.SystemError;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Translates RocksDB's statuses into {@link StorageError}s.
 *
 * <p>A failed flush or compaction becomes the database's <i>background error</i>, which every later
 * write returns. RocksDB clears only a lack of space by itself, and not even that if it occurred
 * while creating a log file. After any other error the database has to be opened again.
 */
final class RocksDbErrors {
  private static final Pattern FAILED_SYNC = Pattern.compile("While (f|fdata)?sync");

  private RocksDbErrors() {}

  static StorageError classify(RocksDBException failure) {
    Status status = failure.getStatus();
    if (status != null && status.getSubCode() == Status.SubCode.NoSpace) {
      return StorageError.DISK_FULL;
    }
    // The system's error comes first, because RocksDB wraps it in other codes: in Incomplete for a
    // stall that it has caused, and in Corruption for a table that could not be opened.
    String message = String.valueOf(failure.getMessage());
    boolean isSync = FAILED_SYNC.matcher(message).find();
    return StorageError.namedIn(message)
        .map(kind -> isSync ? kind.inFsync() : kind)
        .orElseGet(
            () -> byCode(status == null ? Status.Code.Undefined : status.getCode(), message));
  }

  private static StorageError byCode(Status.Code code, String message) {
    return switch (code) {
      // During a stall, a write is Incomplete, and a flush that does not wait gets TryAgain.
      case Incomplete, TryAgain, Busy -> StorageError.STALL;
      case TimedOut, Aborted, Expired, ShutdownInProgress, MergeInProgress ->
          StorageError.TRANSIENT;
      case Corruption, NotFound -> StorageError.DAMAGE;
      // Java has no subcode for a missing file, and a missing CURRENT is an InvalidArgument.
      case IOError, InvalidArgument ->
          SystemError.NO_SUCH_FILE.isIn(message) || message.contains("does not exist")
              ? StorageError.DAMAGE
              : StorageError.DISK_FAILURE;
      case Ok, NotSupported, Undefined -> StorageError.DISK_FAILURE;
    };
  }
}
