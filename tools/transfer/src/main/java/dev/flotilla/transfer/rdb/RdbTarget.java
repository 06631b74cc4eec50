package dev.flotilla.transfer.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.rdb.RdbDialect;
import dev.flotilla.redis.rdb.RdbFileWriter;
import dev.flotilla.redis.rdb.RdbValueWriter;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.file.ExportOutput;
import dev.flotilla.transfer.file.ScratchFiles;
import java.io.PrintStream;
import java.io.UncheckedIOException;

/**
 * Exports the keys of the Redis databases as an RDB file. The format stores a collection's length
 * first, so each collection is buffered, in a temporary file if it is large.
 */
public final class RdbTarget implements KeyTarget {
  private static final int MAX_REPORTED_SKIPPED_KEYS = 1_000;

  private final RdbFileWriter file;
  private final ScratchFiles scratch;
  private final CopyReport report;
  private final RdbDialect dialect;
  private long skippedKeys;
  private long streamsOfAmbiguousSize;
  private long hashesWithExpiringFields;

  public RdbTarget(PrintStream out, RdbDialect dialect, ScratchFiles scratch, CopyReport report) {
    this.file = new RdbFileWriter(new ExportOutput(out, report), dialect);
    this.dialect = dialect;
    this.scratch = scratch;
    this.report = report;
  }

  @Override
  public void write(SourceKey key) {
    int database = RedisKeys.databaseOf(key.name());
    if (database < 0) {
      skipNonRedisKey(key);
      return;
    }
    try (RdbValueWriter value =
        new RdbValueWriter(
            key.type(), dialect, RdbSource.LIMITS, key.type() == KeyType.STRING ? null : scratch)) {
      CollectionHeader header = key.value().read(value::add);
      String problem = value.rejectionReason();
      if (problem != null) {
        report.omit(formatKey(key), problem);
        return;
      }
      file.writeKey(
          database,
          key.name().substring(RedisKeys.prefix(database).size()),
          key.expiresAtMillis(),
          value,
          header);
      report.count(CopyOutcome.COPIED);
      hashesWithExpiringFields += value.hasExpiringFields() ? 1 : 0;
      streamsOfAmbiguousSize += value.hasAmbiguousSize() ? 1 : 0;
    } catch (UncheckedIOException e) {
      throw scratch.failure(key, e);
    }
  }

  private void skipNonRedisKey(SourceKey key) {
    if (RedisKeys.isInternal(key.name())) {
      report.count(CopyOutcome.INTERNAL);
    } else if (++skippedKeys <= MAX_REPORTED_SKIPPED_KEYS) {
      report.omit(formatKey(key), "it is in no Redis database");
    } else {
      report.count(CopyOutcome.LEFT_OUT);
    }
  }

  private static String formatKey(SourceKey key) {
    return OneLine.ofBytes(key.name().toByteArray());
  }

  @Override
  public void writeLibrary(ByteString code) {
    file.writeLibrary(code);
    report.countLibrary();
  }

  @Override
  public void finish() {
    file.finish();
    if (hashesWithExpiringFields > 0 && dialect == RdbDialect.REDIS) {
      report.printNotice(
          "note: %,d hashes have fields that expire, so the file needs Redis 7.4 or later. For Valkey 9, use --format valkey."
              .formatted(hashesWithExpiringFields));
    }
    if (streamsOfAmbiguousSize > 0 && dialect == RdbDialect.REDIS) {
      report.printNotice(
          "note: %,d streams have a value whose size Redis 7 encodes differently. For Redis 7.0, use --format rdb7."
              .formatted(streamsOfAmbiguousSize));
    }
    if (skippedKeys > 0) {
      report.printNotice(
          "note: JSON lines can hold all keys. For only Redis's, give the prefix redis/.");
    }
  }
}
